using System.Collections.Concurrent;
using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>
/// Checks that a relay reads the table to which a record is added. The address of this application's relay needs no query. Any other
/// address may be a pooler in front of the same database, or a tenant with a relay of its own, so the relay's row decides. Thread-safe.
/// </summary>
internal sealed class ServedDatabases(Database database)
{
    /// <summary>Connection strings can contain tokens that change.</summary>
    private const int KnownMax = 10_000;

    private readonly ConcurrentDictionary<(string Connection, IModel Model), bool> known = [];

    // Without the ambient state of a request, from which applications take the tenant.
    private ExecutionContext? flowOfRelay = ExecutionContext.Capture();
    private string? home;
    private string? homeUser;

    /// <summary>Notes the database that the relay gets. Called in the flow that starts the relay.</summary>
    public void Start(DbContext db) => (flowOfRelay, home, homeUser) = (ExecutionContext.Capture(), AddressOf(db), UserOf(db));

    public bool IsHome(DbContext db) => AddressOf(db) == home;

    /// <param name="db">The context.</param>
    /// <param name="plain">The transaction that gets the record, if not the context does.</param>
    /// <exception cref="InvalidOperationException">No relay serves the database.</exception>
    public void Check(DbContext db, DbTransaction? plain = null)
    {
        if (!db.Database.IsRelational())
            return;
        DbConnection connection = plain?.Connection ?? db.Database.GetDbConnection();
        (string, IModel) key = (connection.ConnectionString, db.Model);
        if (known.ContainsKey(key))
            return;
        string address = AddressOf(db, connection);
        string user = UserOf(db, connection);
        if (
            user.Length > 0
            && user != (homeUser ??= AtHome(static own => UserOf(own)))
            && !Equals(TableOf(db, plain), AtHome(static own => TableOf(own)))
        )
            address += $" of user {user}";
        if (address != (home ??= AtHome(static own => AddressOf(own))) && !HasRelay(db, plain))
            throw new InvalidOperationException(
                $"no relay serves the outbox in '{address}', so that its records would never be sent: the relay of {database.Name} reads '{home}'. Each database needs a relay: start a host with AddOutbox whose context has this connection string"
            );
        if (known.Count >= KnownMax)
            known.Clear();
        known[key] = true;
    }

    private static string AddressOf(DbContext db, DbConnection? connection = null) =>
        db.Database.IsRelational()
            ? $"{ConnectionStrings.AddressOf(connection ?? db.Database.GetDbConnection())} {db.Model.FindEntityType(typeof(KafkaOutboxRecord))?.GetSchemaQualifiedTableName()}"
            : "";

    // Empty unless the user can select the table, as through "$user" in PostgreSQL's search path.
    private static string UserOf(DbContext db, DbConnection? connection = null) =>
        Database.IsPostgres(db) && db.Model.FindEntityType(typeof(KafkaOutboxRecord)) is { } type && type.GetSchema() is null
            ? ConnectionStrings.UserOf(connection ?? db.Database.GetDbConnection())
            : "";

    // Unlike the relay's row, the id of the table needs no grant, and exists before the relay has run.
    private static object? TableOf(DbContext db, DbTransaction? plain = null)
    {
        if (plain is null)
            db.Database.OpenConnection();
        try
        {
            using DbCommand command = (plain?.Connection ?? db.Database.GetDbConnection()).CreateCommand();
            command.CommandText = "SELECT to_regclass(quote_ident($1))::oid";
            DbParameter name = command.CreateParameter();
            name.Value = db.Model.FindEntityType(typeof(KafkaOutboxRecord))!.GetTableName();
            command.Parameters.Add(name);
            return command.ExecuteScalar();
        }
        finally
        {
            if (plain is null)
                db.Database.CloseConnection();
        }
    }

    private static (string Id, long Batch)? RelayOf(DbContext db, DbTransaction? plain = null)
    {
        if (plain?.Connection is { } connection)
            return PlainCommands.ReadRelay(db, connection, plain);
        db.Database.OpenConnection();
        try
        {
            return PlainCommands.ReadRelay(db, db.Database.GetDbConnection(), db.Database.CurrentTransaction?.GetDbTransaction());
        }
        finally
        {
            db.Database.CloseConnection();
        }
    }

    // A database that was copied from ours has our relay's row too, but with an earlier batch. So ours is read first.
    private bool HasRelay(DbContext db, DbTransaction? plain)
    {
        (string Id, long Batch)? own = AtHome(static context => RelayOf(context));
        return RelayOf(db, plain) is { } other && (other.Id != own?.Id || other.Batch >= own?.Batch);
    }

    private T AtHome<T>(Func<DbContext, T> read)
    {
        using var outside = new TransactionScope(TransactionScopeOption.Suppress, TransactionScopeAsyncFlowOption.Enabled);
        return Database.InFlow(flowOfRelay, () => database.Run(read));
    }
}
