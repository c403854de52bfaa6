using Moldau.Protocol;

namespace Moldau.Connect.Sinks.Jdbc;

/// <summary>Writes records as rows of PostgreSQL. Confluent's and Debezium's classes differ only in their keys.</summary>
internal abstract class PostgresSinkConnector : SinkConnector
{
    public override SinkTask CreateTask() => new JdbcSinkTask(this);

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

    // The next task finds the reset in the group, and the offsets in the database then no longer count.
    public override ValueTask<bool> AlterOffsetsAsync(
        ConnectConfig config,
        IConnectorContext context,
        IReadOnlyDictionary<TopicPartition, long?> offsets,
        CancellationToken cancellation
    ) => new(true);

    /// <exception cref="ConfigException">A value is invalid.</exception>
    public abstract JdbcSettings SettingsOf(ConnectConfig config);
}
