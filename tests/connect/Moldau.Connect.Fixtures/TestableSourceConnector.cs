using Moldau.Connect.Configuration;
using Moldau.Connect.Data;
using Moldau.Connect.Sources;

namespace Moldau.Connect.Fixtures;

/// <summary>
/// Writes numbered records from each task, and continues after the stored number. Its own transactions end at the Fibonacci numbers: they
/// are aborted at the even ones.
/// </summary>
public sealed class TestableSourceConnector : SourceConnector
{
    public override ConfigDef Config { get; } =
        new ConfigDef()
            .Define("topic", ConfigType.String, "sequential-topic", "The topic.")
            .Define("num.tasks", ConfigType.Int, null, "The number of tasks, whatever tasks.max says.")
            .Define("messages.per.poll", ConfigType.Int, "1", "The records of a poll.")
            .Define("throughput", ConfigType.Long, "-1", "The records of a second.")
            .Define("max.messages", ConfigType.Long, "9223372036854775807", "The number of the last record.")
            .Define("custom.exactly.once.support", ConfigType.String, "null", "supported or unsupported.")
            .Define("custom.transaction.boundaries", ConfigType.String, "unsupported", "supported or unsupported.")
            .Define("alter.offsets.result", ConfigType.Boolean, "false", "What AlterOffsetsAsync returns.");

    public override SourceTask CreateTask() => new Counting();

    public override IReadOnlyList<IReadOnlyDictionary<string, string>> TaskConfigs(ConnectConfig config, int tasksMax) =>
        [.. Enumerable.Repeat(config.Originals, config.IsSet("num.tasks") ? config.GetInt("num.tasks") : tasksMax)];

    public override bool? SupportsExactlyOnce(ConnectConfig config) =>
        config.GetString("custom.exactly.once.support") is var level and not "null" ? level == "supported" : null;

    public override bool DefinesTransactionBoundaries(ConnectConfig config) =>
        config.GetString("custom.transaction.boundaries") == "supported";

    public override ValueTask<bool> AlterOffsetsAsync(
        ConnectConfig config,
        IConnectorContext context,
        IReadOnlyList<SourcePosition> offsets,
        CancellationToken cancellation
    ) => new(config.GetBoolean("alter.offsets.result"));

    private sealed class Counting : SourceTask
    {
        private readonly Dictionary<string, object?> partition = [];
        private ConnectConfig config = null!;
        private TimeProvider time = null!;
        private string id = "";
        private long number;

        public override async ValueTask StartAsync(ConnectConfig config, ISourceTaskContext context, CancellationToken cancellation)
        {
            (this.config, time) = (config, context.Time);
            partition["task.id"] = id = FormattableString.Invariant($"{context.ConnectorName}-{context.TaskId}");
            number = (long?)(await context.ReadOffsetAsync(partition, cancellation))?["saved"] ?? 0;
        }

        public override async ValueTask<IReadOnlyList<SourceRecord>> PollAsync(CancellationToken cancellation)
        {
            int count = (int)Math.Min(config.GetLong("max.messages") - number, config.GetInt("messages.per.poll"));
            if (count <= 0)
                await Task.Delay(Timeout.Infinite, cancellation);
            if (config.GetLong("throughput") is > 0 and var rate)
                await Task.Delay(TimeSpan.FromSeconds((double)count / rate), time, cancellation);
            return [.. Enumerable.Range(0, count).Select(_ => Next())];
        }

        private static bool IsFibonacci(long candidate)
        {
            (long last, long next) = (1, 1);
            while (next < candidate)
                (last, next) = (next, last + next);
            return next == candidate;
        }

        private SourceRecord Next() =>
            new(partition, new Dictionary<string, object?> { ["saved"] = ++number }, config.GetString("topic"))
            {
                KeySchema = Schema.String,
                Key = FormattableString.Invariant($"key-{id}-{number}"),
                ValueSchema = Schema.String,
                Value = FormattableString.Invariant($"value-{id}-{number}"),
                Headers = [new(FormattableString.Invariant($"header-{number}"), Schema.Int64, number)],
                TransactionEnd =
                    !IsFibonacci(number) ? TransactionEnd.None
                    : number % 2 == 0 ? TransactionEnd.Abort
                    : TransactionEnd.Commit,
            };
    }
}
