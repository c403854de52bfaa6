using System.Net.Sockets;
using Moldau.Protocol;
using Npgsql;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Writes records as rows of PostgreSQL. Confluent's and Debezium's classes differ only in their keys.</summary>
internal abstract class PostgresSinkConnector : SinkConnector
{
    // Each transaction costs a flush and the planning of its statements. With more records, the garbage collector costs more than that saves.
    private const int PolledRecordsMax = 1000;

    public override SinkTask CreateTask() => new JdbcSinkTask(this);

    public override int? BatchRecords(ConnectConfig config) => Math.Min(SettingsOf(config).BatchSize, PolledRecordsMax);

    public override ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(
        ConnectConfig config,
        IConnectorContext context,
        CancellationToken cancellation
    ) =>
        SinkChecks.Collect(() =>
        {
            JdbcSettings settings = SettingsOf(config);
            JdbcUrl url = new(settings, context);
            settings.Check();
            SinkChecks.RequireSchemas(config, "The JDBC sink");
            return url.IgnoredParameters.Select(static name => new ConfigProblem(
                "connection.url",
                $"its parameter '{name}' has no effect",
                IsWarning: true
            ));
        });

    // The next task finds an altered offset in the group. One that was removed looks like one that has expired, so it is removed here too.
    public override async ValueTask<bool> AlterOffsetsAsync(
        ConnectConfig config,
        IConnectorContext context,
        IReadOnlyDictionary<TopicPartition, long?> offsets,
        CancellationToken cancellation
    )
    {
        JdbcSettings settings = SettingsOf(config);
        TopicPartition[] removed = [.. from each in offsets where each.Value is null select each.Key];
        // A reset of all offsets lists none if they have expired.
        bool removesAny = removed.Length > 0 || offsets.Count == 0;
        if (!removesAny || settings is not { Guarantee: DeliveryGuarantee.ExactlyOnce, InsertMode: InsertMode.Insert })
            return true;
        string group = config.Originals.GetValueOrDefault("consumer.override.group.id")?.Trim() ?? $"connect-{context.ConnectorName}";
        try
        {
            await using NpgsqlDataSource source = new JdbcUrl(settings, context).CreateSource();
            await using NpgsqlConnection connection = await source.OpenConnectionAsync(cancellation);
            await OffsetTable.ResetAsync(connection, settings, group, removed, cancellation);
            return true;
        }
        catch (Exception failure) when (failure is NpgsqlException or SocketException or TimeoutException)
        {
            throw new RetriableException($"the offsets in {settings.OffsetsTable} cannot be reset: {failure.Message}", failure);
        }
    }

    /// <exception cref="ConfigException">A value is invalid.</exception>
    public abstract JdbcSettings SettingsOf(ConnectConfig config);
}
