using System.Collections.Concurrent;
using System.Data;
using System.Data.Common;
using System.Transactions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>
/// Checks that a relay reads the table to which a record is added. The address of this application's relay needs no query. Any other
/// address may be a pooler in front of the same database, or a tenant with a relay of its own, so the relay's row decides. So it
/// does for a session that leads to another table at the same address. Thread-safe.
/// </summary>
internal sealed class ServedDatabases(SharedParts parts)
{
    /// <summary>Connection strings can contain tokens that change.</summary>
    private const int KnownMax = 10_000;

    private readonly Database database = parts.Database;
    private readonly ConcurrentDictionary<(string Connection, IModel Model, long? Table), bool> known = [];

    // Without the ambient state of a request, from which applications take the tenant.
    private ExecutionContext? flowOfRelay = ExecutionContext.Capture();
    private string? home;
    private string? homeUser;
    private long homeTable;
    private long nextSampleAt;
    private volatile bool hasTenants;

    /// <summary>Notes the database that the relay gets. Called in the flow that starts the relay.</summary>
    public void Start(DbContext db) => (flowOfRelay, home, homeUser) = (ExecutionContext.Capture(), AddressOf(db), UserOf(db));

    /// <summary>
    /// Reads the id of the relay's table, unless it is known. Otherwise the first saves would each need a second connection for that, and
    /// under load could use up the pool.
    /// </summary>
    public Task LearnTableAsync(CancellationToken cancellation) =>
        homeTable != 0
            ? Task.CompletedTask
            : database.RunAsync(async db =>
                homeTable = OutboxTable.DependsOnSession(db) ? await OutboxTable.IdInAsync(db, cancellation) : -1
            );

    public bool IsHome(DbContext db) => AddressOf(db) == home;

    /// <summary>Checks the address of the context's connection.</summary>
    /// <exception cref="InvalidOperationException">No relay serves the database.</exception>
    public void Check(DbContext db)
    {
        if (db.Database.IsRelational())
            Check(db, plain: null, table: null);
    }

    /// <summary>Checks the address and the session of a transaction that no context knows.</summary>
    /// <exception cref="InvalidOperationException">No relay serves the table.</exception>
    public async Task CheckAsync(DbContext db, DbTransaction plain, CancellationToken cancellation) =>
        Check(db, plain, OutboxTable.DependsOnSession(db) ? await OutboxTable.IdInAsync(db, plain, cancellation) : null);

    /// <summary>Checks the table to which the open connection of a context leads.</summary>
    /// <exception cref="InvalidOperationException">No relay serves the table.</exception>
    public void CheckSession(DbContext db, long table) => Check(db, plain: null, table);

    /// <summary>
    /// Returns whether a save that begins now needs <see cref="CheckSession"/>, which costs a round trip. A connection from the pool has the
    /// session of its connection string, unless an interceptor changes it. A sample each second covers the hooks of the provider.
    /// </summary>
    public bool NeedsSessionCheck(DbContext db)
    {
        if (!OutboxTable.DependsOnSession(db))
            return false;
        if (hasTenants || (Database.IsPostgres(db) && CanChangeSession(db)))
            return true;
        long now = parts.Time.GetTimestamp();
        if (now < Volatile.Read(ref nextSampleAt))
            return false;
        Volatile.Write(ref nextSampleAt, now + parts.Time.TimestampFrequency);
        return true;
    }

    // A table gets another id when it is created again or restored from a dump.
    private bool IsHomeTable(long id) => id == homeTable || id == (homeTable = AtHome(OutboxTable.IdIn));

    private static bool CanChangeSession(DbContext db) =>
        db.Database.GetDbConnection().State != ConnectionState.Closed
        || Transaction.Current is not null
        || db.GetService<IDbContextOptions>()
            .FindExtension<CoreOptionsExtension>()
            ?.Interceptors?.Any(static each => each is IDbConnectionInterceptor or IDbCommandInterceptor or IDbTransactionInterceptor)
            == true;

    private void Check(DbContext db, DbTransaction? plain, long? table)
    {
        DbConnection connection = plain?.Connection ?? db.Database.GetDbConnection();
        (string, IModel, long?) key = (connection.ConnectionString, db.Model, table);
        // Without a table, the insert fails with the database's own error.
        if (table == 0 || known.ContainsKey(key))
            return;
        string address = AddressOf(db, connection);
        string user = UserOf(db, connection);
        if (table is null && user.Length > 0 && user != (homeUser ??= AtHome(static own => UserOf(own))))
            table = OutboxTable.IdIn(db);
        if (address == (home ??= AtHome(static own => AddressOf(own))) && table is { } id && !IsHomeTable(id))
        {
            address += $" in the schema that the search path or user {user} selects";
            hasTenants = true;
        }

        if (address != home && !HasRelay(db, plain))
            throw new InvalidOperationException(
                $"no relay serves the outbox in '{address}', so that its records would never be sent: the relay of {database.Name} reads '{home}'. Each outbox table needs a relay: start a host with AddOutbox whose context leads to this table. If the tenants of a database can share one outbox, name its schema in AddOutboxTables"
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
        OutboxTable.DependsOnSession(db) ? ConnectionStrings.UserOf(connection ?? db.Database.GetDbConnection()) : "";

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
