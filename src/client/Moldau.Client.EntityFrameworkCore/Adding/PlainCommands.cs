using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Storage;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>Changes the outbox in a transaction that no context knows. The context supplies only the names and types of its model.</summary>
internal sealed class PlainCommands(DbContext db, DbTransaction transaction)
{
    private readonly IEntityType entity = Database.TableOf<KafkaOutboxRecord>(db, nameof(KafkaModelExtensions.AddOutboxTables));
    private readonly ISqlGenerationHelper sql = db.GetService<ISqlGenerationHelper>();

    private string Table => sql.DelimitIdentifier(entity.GetTableName()!, entity.GetSchema());

    public static DbCommand CommandIn(DbTransaction transaction)
    {
        DbCommand command = (transaction.Connection ?? throw new InvalidOperationException("the transaction has ended")).CreateCommand();
        command.Transaction = transaction;
        return command;
    }

    /// <summary>Returns the id and the last batch of the relay in the database of an open connection; null if none has ever run.</summary>
    public static (string Id, long Batch)? ReadRelay(DbContext db, DbConnection connection, DbTransaction? transaction)
    {
        IEntityType relay = Database.TableOf<KafkaOutboxRelay>(db, nameof(KafkaModelExtensions.AddOutboxTables));
        ISqlGenerationHelper sql = db.GetService<ISqlGenerationHelper>();
        using DbCommand command = connection.CreateCommand();
        command.Transaction = transaction;
        command.CommandText =
            $"SELECT {Column(sql, relay, nameof(KafkaOutboxRelay.RelayId))}, {Column(sql, relay, nameof(KafkaOutboxRelay.Batch))} FROM {sql.DelimitIdentifier(relay.GetTableName()!, relay.GetSchema())}";
        using DbDataReader row = command.ExecuteReader();
        return row.Read() ? (row.GetString(0), row.GetInt64(1)) : null;
    }

    public async Task InsertAsync(KafkaOutboxRecord row, CancellationToken cancellation)
    {
        await using DbCommand command = CommandIn(transaction);
        IProperty[] columns =
        [
            .. entity.GetProperties().Where(static property => !property.IsPrimaryKey() && !property.IsShadowProperty()),
        ];
        string names = string.Join(", ", columns.Select(property => Column(property.Name)));
        string values = string.Join(
            ", ",
            columns.Select(property => Parameter(command, property.Name, property.GetGetter().GetClrValue(row)))
        );
        command.CommandText = $"INSERT INTO {Table} ({names}) VALUES ({values})";
        await command.ExecuteNonQueryAsync(cancellation);
    }

    public async Task<bool> CancelAsync(Guid messageId, CancellationToken cancellation)
    {
        const string Id = nameof(KafkaOutboxRecord.MessageId);
        await using DbCommand command = CommandIn(transaction);
        command.CommandText =
            $"DELETE FROM {Table} WHERE {Column(Id)} = {Parameter(command, Id, messageId)} AND {Column(nameof(KafkaOutboxRecord.Batch))} <= 0 AND {Column(nameof(KafkaOutboxRecord.DueAtMs))} > 0";
        return await command.ExecuteNonQueryAsync(cancellation) > 0;
    }

    private string Column(string property) => Column(sql, entity, property);

    private static string Column(ISqlGenerationHelper sql, IEntityType entity, string property) =>
        sql.DelimitIdentifier(entity.GetProperty(property).GetTableColumnMappings().First().Column.Name);

    private string Parameter(DbCommand command, string property, object? value)
    {
        RelationalTypeMapping type = entity.GetProperty(property).GetRelationalTypeMapping();
        command.Parameters.Add(type.CreateParameter(command, sql.GenerateParameterName(property), value));
        return sql.GenerateParameterNamePlaceholder(property);
    }
}
