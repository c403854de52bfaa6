using System.Collections.Concurrent;
using Moldau.Connect.Configuration;
using Moldau.Connect.Sinks;
using Moldau.Protocol;

namespace Moldau.Connect.Hosting.Tests;

/// <summary>Holds what the tasks of a <see cref="ScriptedSink"/> are to do, and what they have got.</summary>
internal sealed class SinkScript
{
    public ConcurrentQueue<SinkRecord> Records { get; } = [];

    /// <summary>Gets the number of records in each call of the task.</summary>
    public ConcurrentQueue<int> Batches { get; } = [];

    public int? BatchRecords { get; set; }

    public string[] Values => [.. Records.Select(static record => $"{record.Value}")];

    /// <summary>Gets or sets what precedes the storing of a record. A <see cref="DataException"/> is reported as the record's fault.</summary>
    public Action<SinkRecord> OnRecord { get; set; } = static _ => { };

    public Action<ISinkTaskContext, TopicPartition> OnOpen { get; set; } = static (_, _) => { };

    /// <summary>Gets or sets the offset that the task calls durable, given the one that the worker offers.</summary>
    public Func<long, long> Durable { get; set; } = static offset => offset;
}

internal sealed class ScriptedSink(SinkScript script) : SinkConnector
{
    public override ConfigDef Config { get; } = new();

    public override SinkTask CreateTask() => new Scripted(script);

    public override int? BatchRecords(ConnectConfig config) => script.BatchRecords;

    private sealed class Scripted(SinkScript script) : SinkTask
    {
        private ISinkTaskContext context = null!;

        public override ValueTask StartAsync(ConnectConfig config, ISinkTaskContext context, CancellationToken cancellation)
        {
            this.context = context;
            return default;
        }

        public override ValueTask OpenAsync(IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
        {
            foreach (TopicPartition partition in partitions)
                script.OnOpen(context, partition);
            return default;
        }

        public override async ValueTask PutAsync(IReadOnlyList<SinkRecord> records, CancellationToken cancellation)
        {
            script.Batches.Enqueue(records.Count);
            foreach (SinkRecord record in records)
            {
                try
                {
                    script.OnRecord(record);
                    script.Records.Enqueue(record);
                }
                catch (DataException fault)
                {
                    await context.ReportAsync(record, fault, cancellation);
                }
            }
        }

        public override ValueTask<IReadOnlyDictionary<TopicPartition, long>> PreCommitAsync(
            IReadOnlyDictionary<TopicPartition, long> offsets,
            CancellationToken cancellation
        ) => new(offsets.ToDictionary(static each => each.Key, each => script.Durable(each.Value)));
    }
}
