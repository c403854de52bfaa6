using System.Runtime.CompilerServices;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Tiering;
using Moldau.Tiering.Backups;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>
/// Represents the restore point that stands for a time, and finds what it lacks of that time. The backup records when it has missed points
/// or partitions; its later states then tell which offsets were written meanwhile.
/// </summary>
/// <param name="reader">Reads the backup.</param>
/// <param name="points">The restore points.</param>
/// <param name="newest">The newest state, which is at least as new as the points.</param>
/// <param name="name">The point.</param>
/// <param name="point">Its content.</param>
/// <param name="timeMs">The time.</param>
internal sealed class PointChoice(
    BackupReader reader,
    List<PointName> points,
    BackupState newest,
    PointName name,
    RestorePoint point,
    long timeMs
)
{
    private readonly BackupState chosen = point.ToState();
    private readonly SortedDictionary<(Uuid, int), Doubt> doubts = [];
    private readonly List<Shortfall> unreadable = [];
    private TopicReturns returns = new([]);

    // The last state of the point's cluster. No other one has deleted topics.
    private BackupState? last;

    /// <summary>Gets the name of the only topic that is restored; null for the whole cluster.</summary>
    public string? Topic { get; init; }

    /// <summary>Gets the topics of a cluster that runs; null for a lost one, whose backup ends with its tail and not with an outage.</summary>
    public IEnumerable<SavedTopic>? Running { get; init; }

    private bool IsOfNewest => newest.Cover() is not null && newest.Metadata!.ClusterId == point.Metadata.ClusterId;

    private PointName? Next => points.Find(each => each.TimeMs > name.TimeMs && each.History == name.History);

    /// <summary>Returns what the point lacks, and notes on its distance from the time.</summary>
    public async Task<(List<Shortfall> Shortfalls, List<string> Notes)> CompareAsync(CancellationToken cancellation)
    {
        string? cause = FindCause(await reader.ListOutagesAsync(cancellation));
        // The partitions of a lost cluster have the times of their brokers.
        if (name.TakenOverMs == 0 || cause is not null)
            Suspect(point.Metadata.Topics, sinceMs => cause is not null || sinceMs < point.BeganMs);
        if (cause is not null || doubts.Count > 0)
            await ReadDeletionsAsync(cancellation);
        SavedMetadata? after = null;
        bool isPassed = cause is null;
        await foreach (BackupState later in ReadLaterAsync(() => !isPassed || doubts.Values.Any(static each => each.IsOpen), cancellation))
        {
            if (!isPassed)
            {
                long laterMs = later.Cover()!.NewestAtMs;
                Suspect(later.Metadata!.LiveTopics.Concat(Transient(laterMs)), static _ => true);
                (after, isPassed) = (later.Metadata, laterMs >= timeMs);
            }

            Settle(later);
        }

        // The backup has not heard of a topic that was created in an outage that goes on.
        Suspect(isPassed ? [] : Running ?? [], static _ => true);
        List<Shortfall> found =
        [
            .. doubts
                .Values.OrderBy(static each => TopicNames.IsInternal(each.Partition.Topic))
                .Select(each => ShortfallOf(BeforeReturn(each), cause))
                .OfType<Shortfall>(),
            .. after is null ? [] : ChangesUpTo(after, cause!),
            .. SuccessorsChanges(),
            .. unreadable,
        ];
        string?[] notes = [found.Count == 0 ? DescribeDistance(cause) : null, DescribeUnknown(cause)];
        return (found, [.. notes.OfType<string>()]);
    }

    private static string Time(long ms) => PointName.Format(ms);

    private static Shortfall NoPoint(string topic, string text) => new(ShortfallKind.NoPoint, topic, text);

    private static async Task<RestorePoint?> TryReadAsync(Task<RestorePoint?> reading)
    {
        try
        {
            return await reading;
        }
        catch (BackupException)
        {
            return null;
        }
    }

    // Each block of producer ids changes the records.
    private static byte[] SettingsOf(SavedMetadata metadata) =>
        PortableMetadata.Encode(PortableMetadata.Decode(metadata.Records).Where(static each => each.Message is not ProducerIdsRecord));

    private bool IsWanted(SavedTopic topic) => SavedTopic.HasSavedRecords(topic.Name) && (Topic is null || topic.Name == Topic);

    // Returns why the point does not stand for the time; null if the backup has taken its points until then.
    private string? FindCause(List<long> outages)
    {
        if (points.FindLast(each => each.TimeMs > name.TimeMs && each.TimeMs <= timeMs) is { } closer)
            return $"the closer restore point {closer} may have parts of transactions, and needs --inconsistent";
        if (outages.Find(each => each > name.TimeMs && each <= timeMs) is > 0 and var sinceMs)
            return $"the backup took no restore point from {Time(sinceMs)} {(Next is { } next ? $"to {next}" : "on")}";
        // An outage is recorded when it ends, which it does not for a cluster that is lost.
        long heldMs = Math.Max(name.TimeMs, Next is null && IsOfNewest ? newest.PointsUpToMs : 0);
        return name.TakenOverMs == 0 && Next?.TakenOverMs is null or > 0 && timeMs - heldMs > newest.TargetAgeMs
            ? $"the backup has taken no restore point since {Time(heldMs)}"
            : null;
    }

    private void Suspect(IEnumerable<SavedTopic> topics, Func<long, bool> isBehind)
    {
        foreach (SavedTopic topic in topics.Where(IsWanted))
        {
            for (int number = 0; number < topic.Partitions; number++)
            {
                SavedLog? log = chosen.Find(topic.Id, number)?.Log;
                if (isBehind(log?.SavedAtMs ?? 0))
                    doubts.TryAdd(
                        (topic.Id, number),
                        new Doubt(new(topic.Id, topic.Name, number), log?.EndOffset ?? 0, log?.SavedAtMs ?? 0)
                    );
            }
        }
    }

    // A topic can come and go between two points.
    private IEnumerable<SavedTopic> Transient(long laterMs) =>
        returns
            .RestoredWithin(timeMs, long.MaxValue)
            .Concat(last?.Metadata!.Topics ?? [])
            .Where(each => each.DeletedAtMs > name.TimeMs && each.GrownAtMs <= laterMs)
            .Concat(returns.RestoredWithin(name.TimeMs, timeMs));

    private async Task ReadDeletionsAsync(CancellationToken cancellation)
    {
        List<RestorePoint> records = [];
        foreach (string key in await reader.ListAsync(OwnObjects.BackupReturns, cancellation))
        {
            if (await TryReadAsync(reader.TryReadPointAsync(key, cancellation)) is { } record)
                records.Add(record);
            else if (BackupKeys.TimeOfReturn(key) > timeMs)
                unreadable.Add(new(ShortfallKind.Damaged, "", $"A topic that was restored later may lack records: {key} is damaged."));
        }

        returns = new TopicReturns(records.FindAll(record => record.Metadata.ClusterId == point.Metadata.ClusterId));
        last = IsOfNewest ? newest : (await TryReadAsync(reader.ReadEndAsync(point.Metadata.ClusterId, cancellation)))?.ToState();
    }

    // The states of the same cluster, from the last one up to the time on.
    private async IAsyncEnumerable<BackupState> ReadLaterAsync(Func<bool> isNeeded, [EnumeratorCancellation] CancellationToken cancellation)
    {
        long fromMs = Math.Max(name.TimeMs + 1, PointRules.Find(points, timeMs, allowsInconsistent: true)?.TimeMs ?? 0);
        foreach (PointName each in points.Where(each => each.TimeMs >= fromMs && each.History == name.History).TakeWhile(_ => isNeeded()))
        {
            // The point after a damaged one has the same records, and more.
            if (await TryReadAsync(reader.ReadPointAsync(each, cancellation)!) is { } later)
                yield return later.ToState();
        }

        if (IsOfNewest && isNeeded())
            yield return newest;
    }

    private void Settle(BackupState later)
    {
        HashSet<Uuid> live = [.. later.Metadata!.LiveTopics.Select(static topic => topic.Id)];
        foreach (Doubt doubt in doubts.Values.Where(static each => each.IsOpen))
        {
            doubt.IsDeleted = !live.Contains(doubt.Partition.TopicId);
            BackupState state = doubt.IsDeleted ? last ?? later : later;
            if (state.Find(doubt.Partition) is not { } found)
                continue;
            doubt.To = Math.Max(doubt.To, found.Log.EndOffset);
            doubt.IsBounded = state.SavedAtMs(found) >= timeMs || (doubt.IsDeleted && returns.IsEnd(found.Log));
        }
    }

    // Later states have the new log of a topic that was restored since the time. Only the record tells where the deleted one had ended.
    private Doubt BeforeReturn(Doubt doubt)
    {
        if (returns.FindAfter(doubt.Partition.TopicId, timeMs) is not { } record)
            return doubt;
        SavedLog? deleted = record.Logs.FirstOrDefault(log => log.Partition == doubt.Partition);
        return doubt with
        {
            To = Math.Clamp(deleted?.EndOffset ?? 0, doubt.From, doubt.IsBounded ? doubt.To : long.MaxValue),
            IsBounded = deleted?.Status == SavedLogStatus.Final || deleted?.SavedAtMs >= timeMs,
            IsDeleted = true,
        };
    }

    private Shortfall? ShortfallOf(Doubt doubt, string? cause)
    {
        (RemotePartition partition, long from) = (doubt.Partition, doubt.From);
        // Beyond the end of its backup a lost cluster has its unsaved tail, which the plan gives as a time.
        bool isEndKnown = doubt.IsBounded || !(doubt.IsDeleted || (Running is not null && IsOfNewest));
        if (isEndKnown && doubt.To == from)
            return null;
        ShortfallKind kind = cause is null ? ShortfallKind.Unsaved : ShortfallKind.NoPoint;
        cause ??=
            doubt.SinceMs == 0
                ? $"the backup had not caught up with {partition}"
                : $"the backup had {partition} only up to {Time(doubt.SinceMs)}";
        string offsets = isEndKnown ? $"the offsets {from} to {doubt.To - 1}" : $"any offsets from {from} on";
        bool isLater = point.Metadata.Topics.All(each => each.Id != partition.TopicId);
        string which = isLater ? $" (of the later topic with the id {partition.TopicId})" : "",
            text = $"{partition}{which} lacks {offsets}, as far as they were written by that time: {cause}.";
        return Shortfall.Of(kind, partition, from, isEndKnown ? doubt.To : null, text);
    }

    private IEnumerable<Shortfall> ChangesUpTo(SavedMetadata after, string cause)
    {
        Dictionary<Uuid, SavedTopic> before = point.Metadata.Topics.ToDictionary(static topic => topic.Id);
        foreach (SavedTopic topic in after.LiveTopics.Where(IsWanted))
        {
            string? change =
                !before.TryGetValue(topic.Id, out SavedTopic? known) ? "creation"
                : known.Partitions != topic.Partitions || !known.Configs.SequenceEqual(topic.Configs) ? "change"
                : null;
            if (change is not null)
                yield return NoPoint(topic.Name, $"A later {change} of '{topic.Name}' may be from before that time: {cause}.");
        }

        if (
            Topic is null
            && !(SettingsOf(after).SequenceEqual(SettingsOf(point.Metadata)) && after.Secrets.SequenceEqual(point.Metadata.Secrets))
        )
            yield return NoPoint("", $"Later changes of ACLs, users, quotas or configs may be from before that time: {cause}.");
    }

    // The last state of a replaced cluster says nothing about the one that has run since, and the logs of the two cannot be compared.
    private IEnumerable<Shortfall> SuccessorsChanges()
    {
        if (
            name.TakenOverMs > 0
            && timeMs - name.TakenOverMs > newest.TargetAgeMs
            && newest.LastRounds.Values.Any(round => round.NodeId != RoundHeader.NoNode && round.TimeMs > name.TakenOverMs)
        )
            yield return NoPoint(
                "",
                $"The restore point lacks whatever the cluster that got the object store at {Time(name.TakenOverMs)} had accepted by "
                    + "that time: the backup has no suitable point of that cluster until then."
            );
    }

    private string? DescribeDistance(string? cause) =>
        name.TakenOverMs > 0 ? $"This point is the last state of a cluster that was replaced at {Time(name.TakenOverMs)}."
        : Next is null && IsOfNewest && newest.Cover()!.CompleteAtMs is var endMs && timeMs - endMs > newest.TargetAgeMs
            ? $"The backup ends at {Time(endMs)}. Whatever the cluster has accepted since then is missing."
        : cause is not null ? $"The backup shows no change since this point, although {cause}."
        : point.HasGapRecords && timeMs - name.TimeMs > newest.TargetAgeMs
            ? "The backup has recorded no outage between this point and that time: the cluster was idle"
                + (Next is { } next ? $", or the points in between have been thinned out. The next one is {next}." : ".")
        : null;

    private string? DescribeUnknown(string? cause) =>
        !point.HasGapRecords
        && name.TakenOverMs == 0
        && (cause is not null || doubts.Count > 0 || timeMs - name.TimeMs > newest.TargetAgeMs)
            ? "At this point a broker ran an earlier release, which records neither outages nor restores of deleted topics. The backup "
                + "may therefore not show all that was written between the point and that time."
                + (Next is { } next ? $" The next point is {next}." : "")
            : null;

    // A partition of which the point may lack records.
    private sealed record Doubt(RemotePartition Partition, long From, long SinceMs)
    {
        public long To { get; set; } = From;

        // Whether no record from To on can be from before the time.
        public bool IsBounded { get; set; }

        public bool IsDeleted { get; set; }

        public bool IsOpen => !IsBounded && !IsDeleted;
    }
}
