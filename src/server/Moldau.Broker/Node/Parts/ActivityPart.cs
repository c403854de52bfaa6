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

    /// <summary>Maximum size of the file. A topic takes 65 bytes.</summary>
    private const int FileBytesMax = 128 * 1024 * 1024;

    private readonly Lock gate = new();
    private TopicActivityLog? log;
    private Task saving = Task.CompletedTask;
    private bool isStopped;

    private long NowMs => node.Scheduler.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <inheritdoc/>
    public override Task StartAsync(CancellationToken cancellation) => node.Scheduler.RunBlocking(() => log = Load());

    /// <inheritdoc/>
    public override void Sweep()
    {
        MetadataImage image = node.Metadata.Image;
        lock (gate)
        {
            if (isStopped || log is null)
                return;
            Sample(image, log);
            log.Sweep(id => image.Topics.Find(id) is not null);
            if (saving.IsCompleted && log.IsSaveDue)
                saving = node.Scheduler.RunBlockingOn(Threads, Save);
        }
    }

    /// <summary>Returns the times of all topics of an image.</summary>
    public Dictionary<Uuid, TopicTimes> Read(MetadataImage image)
    {
        lock (gate)
        {
            Sample(image, log!);
            return image.Topics.Ids.Values.ToDictionary(static id => id, log!.Of);
        }
    }

    /// <inheritdoc/>
    public override async Task StopAsync(bool clean)
    {
        lock (gate)
        {
            isStopped = true;
            if (!clean || log is null)
                return;
            Sample(node.Metadata.Image, log);
        }

        await saving;
        if (log.HasChanged)
            await node.Scheduler.RunBlocking(Save);
    }

    private void Sample(MetadataImage image, TopicActivityLog into)
    {
        long nowMs = NowMs;
        foreach (TopicImage each in image.Topics.All)
            into.Watch(each.Id, nowMs, each.Partitions.Values.Any(partition => partition.Replicas.Contains(node.Options.NodeId)));
        foreach (HostedPartition partition in storage.Partitions.All)
        {
            RecordFlow added = partition.Traffic.Flow.Plus(partition.Traffic.EarlierFlow, -1);
            if (added != default && image.Topics.Find(partition.Name.Topic) is { } topic)
                into.Used(topic.Id, nowMs, isWritten: added.BytesIn > 0, isRead: added.BytesOut > 0);
        }
    }

    private TopicActivityLog Load()
    {
        try
        {
            if (AtomicFile.Read(node.Files, node.Options.MetadataLogDir, OwnFiles.Activity, FileBytesMax) is not { } text)
                return new TopicActivityLog();
            return TopicActivityLog.Parse(text) ?? throw new CheckpointException(OwnFiles.Activity, "the checksum is wrong");
        }
        catch (IOException failure)
        {
            node.Logger.ActivityNotRead(failure.Message);
            return new TopicActivityLog();
        }
    }

    private void Save()
    {
        (string Text, Action Saved) snapshot;
        lock (gate)
            snapshot = log!.Snapshot();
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
