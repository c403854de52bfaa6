using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>
/// Asks the database which table the name of the outbox means in a session. Unlike the relay's row, the id of a table needs no grant, and
/// exists before the relay has run. The id is 0 if there is no such table.
/// </summary>
internal static class OutboxTable
{
    /// <summary>Returns whether the session chooses the schema: by PostgreSQL's search path, or by the user's default in SQL Server.</summary>
    public static bool DependsOnSession(DbContext db) =>
        (Database.IsPostgres(db) || Database.IsSqlServer(db))
        && db.Model.FindEntityType(typeof(KafkaOutboxRecord)) is { } type
        && type.GetSchema() is null;

    /// <summary>Queries through the context, so that the application's interceptors prepare the session as they do for a save.</summary>
    public static long IdIn(DbContext db)
    {
        using RelationalDataReader row = CommandFor(db).ExecuteReader(ParametersFor(db));
        return row.Read() ? row.DbDataReader.GetInt64(0) : 0;
    }

    /// <inheritdoc cref="IdIn(DbContext)"/>
    public static async Task<long> IdInAsync(DbContext db, CancellationToken cancellation)
    {
        await using RelationalDataReader row = await CommandFor(db).ExecuteReaderAsync(ParametersFor(db), cancellation);
        return await row.ReadAsync(cancellation) ? row.DbDataReader.GetInt64(0) : 0;
    }

    public static async Task<long> IdInAsync(DbContext db, DbTransaction transaction, CancellationToken cancellation)
    {
        await using DbCommand command = PlainCommands.CommandIn(transaction);
        command.CommandText = QueryFor(db);
        return (long)(await command.ExecuteScalarAsync(cancellation))!;
    }

    private static string QueryFor(DbContext db)
    {
        string name = db.GetService<ISqlGenerationHelper>()
            .DelimitIdentifier(db.Model.FindEntityType(typeof(KafkaOutboxRecord))!.GetTableName()!);
        string literal = $"'{name.Replace("'", "''", StringComparison.Ordinal)}'";
        return $"SELECT CAST(COALESCE({(Database.IsPostgres(db) ? $"to_regclass({literal})::oid" : $"OBJECT_ID(N{literal})")}, 0) AS bigint)";
    }

    private static IRelationalCommand CommandFor(DbContext db) => db.GetService<IRawSqlCommandBuilder>().Build(QueryFor(db));

    private static RelationalCommandParameterObject ParametersFor(DbContext db) =>
        new(
            db.GetService<IRelationalConnection>(),
            null,
            null,
            db,
            db.GetService<IRelationalCommandDiagnosticsLogger>(),
            CommandSource.Unknown
        );
}
