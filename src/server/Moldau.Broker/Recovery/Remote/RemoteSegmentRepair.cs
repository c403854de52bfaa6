using Moldau.Broker.Recovery.Sources;
using Moldau.Broker.Tiering;
using Moldau.Broker.Tiering.Cache;
using Moldau.Insight;
using Moldau.Runtime;
using Moldau.Storage.Extracts;
using Moldau.Storage.Integrity;
using Moldau.Tiering;
using Moldau.Tiering.Objects;

namespace Moldau.Broker.Recovery.Remote;

/// <summary>
/// Examines a remote segment that a read has found damaged, and replaces it once all its records are found or given up. Used by one loop.
/// </summary>
/// <param name="partition">The partition.</param>
/// <param name="segment">The segment.</param>
/// <param name="cause">The failure of the read.</param>
/// <param name="damage">Lists the ranges.</param>
/// <param name="table">Is told of damaged objects that have no records.</param>
internal sealed class RemoteSegmentRepair(
    TieredPartition partition,
    RemoteSegment segment,
    TierException cause,
    RemoteDamage damage,
    DamageTable table
)
{
    // Each attempt downloads the whole segment.
    private const long LostRetryMs = 60 * 60_000,
        IntactPauseMs = 60_000;

    private const string Gone = "its object has been replaced or deleted";

    // A drill without an object store keeps the new copy on its disk, where other leaders would not find it.
    private const string NoSharedStore =
        "the replicas of this drill have no object store for a new copy of the segment. Start its nodes with --store and a place of their own";

    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(2),
        LongestRetry = TimeSpan.FromMinutes(5);

    private readonly TierServices services = partition.Services;
    private readonly List<AcceptedGap> consents = [];
    private int failures;
    private long endsAtMs = long.MaxValue;

    public TieredPartition Partition => partition;

    public RemoteSegment Segment => segment;

    public RemoteDamage Damage => damage;

    /// <summary>Gets the time of the next attempt on the monotonic clock: the lowest before the first, and the highest after the last.</summary>
    public long DueMs { get; private set; } = long.MinValue;

    private long NowMs => services.Scheduler.Time.MonotonicMs;

    /// <summary>Ends the damage if its records are no longer read from this segment. Returns whether the repair is over.</summary>
    public bool Review()
    {
        long start = partition.Log.LogStartOffset;
        if (partition.Hosted.IsGone)
            End(DamageState.Removed, "the replica has left this node");
        else if (start > segment.EndOffset || (damage.Open.Count > 0 && damage.Open.All(each => each.Range.To <= start)))
            End(DamageState.Removed, "its records have left the log");
        else if (!partition.Log.Config.IsTiered || (partition.View is { } view && !IsIn(view)))
            End(DamageState.Removed, Gone);
        return NowMs >= endsAtMs;
    }

    /// <summary>Notes the consent of the operator. Returns all consents if they now cover the damage, and otherwise none.</summary>
    public IReadOnlyList<AcceptedGap> Accept(AcceptedGap gap)
    {
        if (!damage.Open.Any(each => each.Range.Overlaps(gap.From, gap.To)))
            return [];
        if (!consents.Contains(gap))
            consents.Add(gap);
        if (!damage.Open.All(each => Covers(consents, each.Range.From, each.Range.To, needsForce: false)))
        {
            const string Reason = "an object in tiered storage is replaced as a whole, so all its lost offsets have to be accepted";
            damage.List(damage.Open.Select(static each => each with { Reason = Reason }));
            return [];
        }

        AcceptedGap[] all = [.. consents];
        consents.Clear();
        return all;
    }

    /// <summary>Examines the segment, replaces it if possible, and sets <see cref="DueMs"/>.</summary>
    /// <param name="sources">The places that may have a copy, besides the disk of this replica.</param>
    /// <param name="accepted">The gaps that may be given up.</param>
    /// <param name="cancellation">Ends the attempt when the node stops.</param>
    public async Task AttemptAsync(RepairSources sources, IReadOnlyList<AcceptedGap> accepted, CancellationToken cancellation)
    {
        // The partition may stop following the metadata meanwhile.
        using IDisposable following = services.Metadata.Follow(partition.Name);
        try
        {
            await ExamineAsync(
                [new(new OwnDiskSource(partition), partition.Hosted), .. sources.Of(partition.Hosted)],
                accepted,
                cancellation
            );
        }
        catch (TierException failure) when (damage.Open.Count == 0)
        {
            services.Failed(TierWork.Reading, partition.Name, failure);
        }
        catch (Exception failure) when (failure is TierException or IOException)
        {
            IEnumerable<DamagedRange> ranges = damage.Open.Select(static each => each.Range).DefaultIfEmpty(damage.Whole);
            damage.List(ranges.Select(range => damage.EntryOf(range, DamageState.Waiting, failure.Message)));
        }

        bool isLost = damage.Open.Count > 0 && damage.Open.All(static each => each.State == DamageState.Lost);
        DueMs =
            endsAtMs < long.MaxValue
                ? long.MaxValue
                : NowMs + (isLost ? LostRetryMs : (long)Backoff.WithoutJitter(FirstRetry, LongestRetry, failures).TotalMilliseconds);
        failures = isLost ? 0 : failures + 1;
    }

    private static bool Covers(IReadOnlyList<AcceptedGap> gaps, long from, long to, bool needsForce) =>
        gaps.Any(gap => gap.From <= from && to <= gap.To && (gap.IsForced || !needsForce));

    private bool IsIn(TierView view) => view.Remote.Find(segment.Id)?.State == RemoteSegmentState.CopyFinished;

    private async Task ExamineAsync(RangeSource[] sources, IReadOnlyList<AcceptedGap> accepted, CancellationToken cancellation)
    {
        if (!await IsExpectedAsync(cancellation))
            return;
        await using ScratchFile scratch = await services.Reads.Folder.CreateScratchAsync();
        var staged = new StagedSegment(segment, services.Objects, scratch);
        await staged.DownloadAsync(cancellation);
        if (!await IsExpectedAsync(cancellation))
            return;
        if (staged is { Damage: [], DamagedObject: null })
        {
            if (damage.Open.Count == 0)
                services.Failed(TierWork.Reading, partition.Name, cause);
            // Reads that fail all the same must not cause one download after the other.
            End(DamageState.Repaired, "from tiered storage", IntactPauseMs);
            return;
        }

        damage.Locate(staged.Damage);
        if (services.Claim.IsReadOnly && partition.Hosted.Replicas.HasOtherReplicas)
            damage.List(
                staged.Damage.DefaultIfEmpty(damage.Whole).Select(range => damage.EntryOf(range, DamageState.Waiting, NoSharedStore))
            );
        else if (!staged.MayBeEncoded || !Holds(staged, accepted, "the records may be intact, but compressed or encrypted"))
            await RepairAsync(staged, sources, accepted, cancellation);
    }

    private async Task RepairAsync(
        StagedSegment staged,
        RangeSource[] sources,
        IReadOnlyList<AcceptedGap> accepted,
        CancellationToken cancellation
    )
    {
        long start = partition.Log.LogStartOffset;
        IEnumerable<RemoteSegment> copies = partition.View?.CopiesOf(segment.StartOffset, segment.EndOffset + 1) ?? [];
        var target = new StagedTarget(staged, [.. copies.Select(static each => each.StartOffset)]);
        RangeFetch fetch = await target.CollectAsync(sources, accepted.Any(static gap => gap.IsForced), cancellation);
        MissingRecords[] missing =
        [
            .. fetch.Missing.Where(each => each.To > start).Select(each => each with { From = Math.Max(each.From, start) }),
        ];
        // The objects may be intact below another prefix.
        string absence = staged is { HasLog: false, DamagedObject: var (_, problem) } ? $". {problem}" : "";
        if (!missing.All(each => Covers(accepted, each.From, each.To, needsForce: !each.IsCertain)))
            damage.List(missing.Select(each => damage.EntryOf(each with { Reason = each.Reason + absence })));
        else if (await ReplaceAsync(staged, await target.JoinAsync(), accepted, cancellation))
        {
            if (missing.Length > 0)
                End(DamageState.Accepted, "the operator has accepted the gap");
            else
                End(DamageState.Repaired, $"from {fetch.Origin}");
        }
    }

    // Neither an empty mount point nor the work of retention may pass for the loss of the objects.
    private async Task<bool> IsExpectedAsync(CancellationToken cancellation)
    {
        await services.Claim.ConfirmAsync(cancellation);
        if (IsIn(await partition.ReadLatestAsync(cancellation)))
            return true;
        End(DamageState.Removed, Gone);
        return false;
    }

    // Returns whether the segment stays as it is, because its replacement would lose what the operator may still be able to restore.
    private bool Holds(StagedSegment staged, IReadOnlyList<AcceptedGap> accepted, string risk)
    {
        if (Covers(accepted, damage.Whole.From, damage.Whole.To, needsForce: true))
            return false;
        (string key, string problem) = staged.DamagedObject!.Value;
        damage.List([damage.EntryOf(damage.Whole, DamageState.Waiting, $"without this object, {risk}. Put it back: {problem}", key)]);
        return true;
    }

    // Returns false if the segment stays as it is.
    private async Task<bool> ReplaceAsync(
        StagedSegment staged,
        BatchRun log,
        IReadOnlyList<AcceptedGap> accepted,
        CancellationToken cancellation
    )
    {
        if (staged.Aborted is null && log.HasAborts && Holds(staged, accepted, "it is not known where aborted transactions begin"))
            return false;
        bool lacksProducers = staged.DamagedObject is not null && staged.IndexOf(SegmentIndexKind.ProducerSnapshot) is null;
        if (lacksProducers && log.OpenAtEnd.Length > 0 && Holds(staged, accepted, "it is not known which transactions are open"))
            return false;
        if (damage.Open.Count == 0)
            damage.List(staged.Damage.Select(range => damage.EntryOf(range, DamageState.Repairing, "")));
        await RemoteReplacement.RunAsync(partition, staged, log, cancellation);
        if (staged.DamagedObject is var (key, problem))
            table.Report(
                new DamagedFile(key, problem, IsRepaired: true, "the segment was copied again, with new indexes") { IsInTier = true }
            );
        return true;
    }

    private void End(DamageState state, string reason, long pauseMs = 0)
    {
        damage.End(state, reason);
        (endsAtMs, DueMs) = (NowMs + pauseMs, long.MaxValue);
    }
}
