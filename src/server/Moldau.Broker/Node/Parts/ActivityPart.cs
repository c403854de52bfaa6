using System.Numerics;
using Moldau.Broker.Insight;
using Moldau.Broker.Partitions;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage.Checkpoints;

namespace Moldau.Broker.Node.Parts;

/// <summary>
/// Records when clients have last written and read each topic, and keeps that across restarts. It reads the samples of
/// <see cref="PartitionTraffic"/>, so that requests do no work for it, and a time is up to a minute late. Thread-safe.
/// </summary>
internal sealed class ActivityPart(NodeContext node, StoragePart storage) : NodePart
{
    private const string Threads = "activity";

    /// <summary>Maximum size of the file. A topic takes 76 bytes.</summary>
    private const int FileBytesMax = 128 * 1024 * 1024;

    private readonly Lock gate = new();
    private TopicActivityLog log = new();
    private Task saving = Task.CompletedTask;
    private TopicsImage? watched;

    // Until all parts have started, the metadata may lack topics and replicas that the broker has.
    private bool isServing;

    private long NowMs => node.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellation) => node.Scheduler.RunBlocking(() => log = Load());

    /// <inheritdoc/>
    public override void AllStarted()
    {
        lock (gate)
        {
            isServing = true;
            Sample();
        }
    }

    /// <inheritdoc/>
    public override void Sweep()
    {
        lock (gate)
        {
            if (!isServing)
                return;
            Sample();
            if (saving.IsCompleted && log.IsSaveDue)
                saving = node.Scheduler.RunBlockingOn(Threads, () => Save(TopicActivityLog.NotStopped));
        }
    }

    /// <summary>Returns the times of all topics of an image.</summary>
    public Dictionary<Uuid, TopicTimes> Read(MetadataImage image)
    {
        lock (gate)
        {
            if (isServing)
                Sample();
            return image.Topics.Ids.Values.ToDictionary(static id => id, log.Of);
        }
    }

    /// <inheritdoc/>
    public override async Task StopAsync(bool clean)
    {
        lock (gate)
        {
            bool hasServed = isServing;
            isServing = false;
            if (!clean || !hasServed)
                return;
            Sample();
        }

        await saving;
        if (!log.IsEmpty)
            await node.Scheduler.RunBlocking(() => Save(node.BrokerEpoch));
    }

    private void Sample()
    {
        long nowMs = NowMs;
        TopicsImage topics = node.Metadata.Image.Topics;
        if (!ReferenceEquals(topics, watched))
        {
            foreach (TopicImage each in topics.All)
                log.Watch(each.Id, nowMs, PlacementOf(each));
            log.Sweep(id => topics.Find(id) is not null);
            watched = topics;
        }

        foreach (HostedPartition partition in storage.Partitions.All)
        {
            RecordFlow added = partition.Traffic.Flow.Plus(partition.Traffic.EarlierFlow, -1);
            if (added != default && topics.Find(partition.Name.Topic) is { } topic)
                log.Used(topic.Id, nowMs, isWritten: added.BytesIn > 0, isRead: added.BytesOut > 0);
        }
    }

    private long? PlacementOf(TopicImage topic)
    {
        if (!topic.Partitions.Values.Any(partition => partition.Replicas.Contains(node.Options.NodeId)))
            return null;
        uint checksum = uint.MaxValue;
        foreach ((int number, PartitionRegistration partition) in topic.Partitions)
        {
            // Another preferred leader is no move.
            foreach (int broker in partition.Replicas.Order())
                checksum = BitOperations.Crc32C(checksum, ((ulong)(uint)number << 32) | (uint)broker);
        }

        return checksum;
    }

    private TopicActivityLog Load()
    {
        try
        {
            if (AtomicFile.Read(node.Files, node.Options.MetadataLogDir, OwnFiles.Activity, FileBytesMax) is not { } text)
                return new TopicActivityLog();
            long stoppedEpoch = storage.Store.Runs.WasClosedComplete ? storage.Store.Runs.PreviousBrokerEpoch : TopicActivityLog.NotStopped;
            return TopicActivityLog.Parse(text, stoppedEpoch)
                ?? throw new CheckpointException(OwnFiles.Activity, "the checksum or the version is wrong");
        }
        catch (IOException failure)
        {
            node.Logger.ActivityNotRead(failure.Message);
            return new TopicActivityLog();
        }
    }

    private void Save(long stoppedEpoch)
    {
        (string Text, Action Saved) snapshot;
        lock (gate)
            snapshot = log.Snapshot(stoppedEpoch);
        try
        {
            AtomicFile.Write(node.Files, node.Options.MetadataLogDir, OwnFiles.Activity, snapshot.Text);
            lock (gate)
                snapshot.Saved();
        }
        catch (IOException failure)
        {
            node.Logger.ActivityNotSaved(failure.Message);
        }
    }
}
