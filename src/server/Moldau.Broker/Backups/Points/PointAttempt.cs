using Moldau.Broker.Peers;
using Moldau.Client;
using Moldau.Metadata;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Points;

/// <summary>
/// Leads the brokers through the steps of one restore point, and judges their answers. Only the order of the steps makes the point
/// consistent; no clock does.
/// </summary>
/// <param name="services">The services of the backup.</param>
/// <param name="local">This broker.</param>
/// <param name="channel">The connections to the others.</param>
/// <param name="brokers">The brokers that are not fenced.</param>
internal sealed class PointAttempt(BackupServices services, PointMember local, BrokerChannel channel, int[] brokers)
{
    private readonly long id = services.Random();
    private readonly Dictionary<(Uuid TopicId, int Partition), SavedLog> logs = [];
    private Dictionary<int, PointAnswer> released = [];
    private string? obstacle;

    /// <summary>Gets whether the round of this broker was written, which shows that the backup is that of this cluster.</summary>
    public bool IsSavedHere { get; private set; }

    /// <summary>Has the logs cut while no transaction has only some of its markers, and lets the rounds begin.</summary>
    public async Task CutAsync()
    {
        // The first step also opens the connections, so that no transaction waits for that.
        foreach (PointStep step in (PointStep[])[PointStep.NoteStarts, PointStep.Hold, PointStep.CutOffsets, PointStep.CutRecords])
        {
            Dictionary<int, PointAnswer> answers = await AskAllAsync(brokers, broker => AskAsync(broker, step));
            if (brokers.Where(broker => answers[broker].Outcome != PointOutcome.Done).ToArray() is not [var late, ..])
                continue;
            obstacle =
                step == PointStep.Hold
                    ? $"broker {late} has not answered in time, or has a committed transaction whose markers cannot be written"
                    : $"broker {late} has not answered in time";
            break;
        }

        released = await AskAllAsync(brokers, broker => AskAsync(broker, PointStep.Release));
    }

    /// <summary>Waits for the rounds, for at most an interval.</summary>
    public async Task CollectAsync(CancellationToken cancellation)
    {
        long untilMs = services.MonotonicMs + services.Options.IntervalMs;
        int[] saving = Array.FindAll(brokers, broker => released[broker].Outcome == PointOutcome.Done);
        Dictionary<int, PointAnswer> answers = await AskAllAsync(saving, async broker =>
        {
            PointAnswer answer;
            do answer = await AskAsync(broker, PointStep.Collect);
            while (answer.Outcome == PointOutcome.Pending && services.MonotonicMs < untilMs && !cancellation.IsCancellationRequested);
            return answer;
        });
        IsSavedHere = answers.GetValueOrDefault(services.NodeId)?.Outcome == PointOutcome.Done;
        foreach (SavedLog log in answers.Values.SelectMany(static answer => answer.Logs).OrderBy(static log => log.Version.LeaderEpoch))
            logs[log.Key] = log;
    }

    /// <summary>Returns the description that ends at the cut of a partition; null if there is none from its leader in an image.</summary>
    public SavedLog? Find(TopicImage topic, int partition) =>
        logs.GetValueOrDefault((topic.Id, partition)) is { } log && log.Version.LeaderEpoch == topic.Partition(partition)?.LeaderEpoch
            ? log
            : null;

    /// <summary>Returns why the descriptions may have parts of transactions; null if they cannot.</summary>
    /// <param name="image">Metadata that have all changes from before the release. A leader epoch has only one leader.</param>
    public string? FindObstacle(MetadataImage image)
    {
        HashSet<(int, int)> held = [.. released.Values.SelectMany(static answer => answer.Shards)];
        IEnumerable<string> lacking =
            from topic in image.Topics.All
            from each in topic.Partitions
            let name = new RemotePartition(topic.Id, topic.Name, each.Key)
            where
                topic.Name == TopicNames.TransactionState
                    ? !held.Contains((each.Key, each.Value.LeaderEpoch))
                    : SavedTopic.HasSavedRecords(topic.Name) && Find(topic, each.Key) is null
            select each.Value.Leader < 0 ? $"{name} has no leader"
            : topic.Name == TopicNames.TransactionState ? $"broker {each.Value.Leader} has not held the markers of {name}"
            : $"broker {each.Value.Leader} has not saved {name} up to the point";
        return obstacle ?? lacking.FirstOrDefault();
    }

    private static async Task<Dictionary<int, PointAnswer>> AskAllAsync(int[] asked, Func<int, Task<PointAnswer>> ask) =>
        asked.Zip(await TaskResults.InOrderAsync(asked.Select(ask))).ToDictionary();

    // The descriptions of many partitions may take longer than a step, and delay no transaction.
    private async Task<PointAnswer> AskAsync(int broker, PointStep step)
    {
        var order = new PointOrder(id, step);
        Task<PointAnswer> answer = broker == services.NodeId ? local.ObeyAsync(order) : SendAsync(broker, order);
        TimeSpan patience =
            PointMember.StepTime + TimeSpan.FromMilliseconds(step == PointStep.Collect ? services.Options.IntervalMs / 4 : 0);
        return await answer.EndsWithinAsync(patience, services.Scheduler) ? await answer : PointAnswer.Failed;
    }

    private async Task<PointAnswer> SendAsync(int broker, PointOrder order)
    {
        try
        {
            return PointTag.AnswerOf(await channel.SendAsync(new BrokerId(broker), PointTag.Ask(order)));
        }
        catch (KafkaException)
        {
            // The obstacle names the broker.
            return PointAnswer.Failed;
        }
    }
}
