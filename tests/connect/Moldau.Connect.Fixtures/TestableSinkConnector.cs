using Moldau.Connect.Configuration;
using Moldau.Connect.Sinks;
using Moldau.Protocol;

namespace Moldau.Connect.Fixtures;

/// <summary>Drops all records.</summary>
public sealed class TestableSinkConnector : SinkConnector
{
    public override ConfigDef Config { get; } =
        new ConfigDef().Define("alter.offsets.result", ConfigType.Boolean, "false", "What AlterOffsetsAsync returns.");

    public override SinkTask CreateTask() => new Dropping();

    public override ValueTask<bool> AlterOffsetsAsync(
        ConnectConfig config,
        IConnectorContext context,
        IReadOnlyDictionary<TopicPartition, long?> offsets,
        CancellationToken cancellation
    ) => new(config.GetBoolean("alter.offsets.result"));

    private sealed class Dropping : SinkTask
    {
        public override ValueTask StartAsync(ConnectConfig config, ISinkTaskContext context, CancellationToken cancellation) => default;

        public override ValueTask PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation) => default;
    }
}
