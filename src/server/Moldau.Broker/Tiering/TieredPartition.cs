using Moldau.Broker.Partitions;
using Moldau.Insight;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Storage;
using Moldau.Storage.Tiers;
using Moldau.Tiering;

namespace Moldau.Broker.Tiering;

/// <summary>
/// Represents a replica of a tiered partition, and does its work in turns, one at a time. Every replica lets local retention remove what
/// the tier has, after reading it back. The leader also applies retention, copies a segment and deletes some; a follower only replaces
/// copies that it has found damaged. A turn is cancelled when its term ends: the leader epoch, or copying being on or off.
/// </summary>
internal sealed class TieredPartition : BackgroundLoop
{
    private readonly Lock gate = new();
    private readonly IDisposable following;
    private readonly SegmentCopier copier;
    private readonly SegmentExpiry expiry;
    private readonly ForgottenSegments forgotten;
    private CancellationTokenSource term = new();
    private (LeaderEpoch Epoch, bool IsCopied) role;
    private Task beside = Task.CompletedTask;
    private TierView? view;
    private LeaderEpoch readInEpoch = LeaderEpoch.None;
    private int failures;

    public TieredPartition(HostedPartition hosted, TierServices services)
        : base(services.Scheduler, "tiered partition", services.Memory)
    {
        (Hosted, Services) = (hosted, services);
        Name = new RemotePartition(hosted.TopicId, hosted.Name.Topic, hosted.Name.Partition);
        following = services.Metadata.Follow(Name);
        copier = new SegmentCopier(this);
        expiry = new SegmentExpiry(this);
        ReadBack = new CopyReadBack(this);
        forgotten = new ForgottenSegments(this);
        Origin = services.StoreWithOrigins is { } store ? new OriginCopier(this, store) : null;
    }

    public HostedPartition Hosted { get; }

    public PartitionLog Log => Hosted.Log;

    public RemotePartition Name { get; }

    public TierServices Services { get; }

    public TierCounts Counts { get; } = new();

    public CopyReadBack ReadBack { get; }

    /// <summary>
    /// Gets what copies the segments of a restored partition to the cluster's own store; null if there is no need or no store.
    /// </summary>
    public OriginCopier? Origin { get; }

    public bool IsLeader => Hosted.Leadership.Leader == Services.NodeId;

    /// <summary>Gets the tier as this replica sees it now; null until its metadata has been read.</summary>
    public TierView? View => Services.Metadata.Find(Name) is { } remote ? view = TierView.Of(remote, Log, ReadBack.Damaged, view) : null;

    /// <summary>Gets <see cref="View"/> if what it lacks can be taken for gone; otherwise null (<see cref="ForgottenSegments"/>).</summary>
    public TierView? WholeView => View is { } now && !MayLackSegments(now) ? now : null;

    /// <summary>Returns whether the store may have segments that a view lacks.</summary>
    public bool MayLackSegments(TierView known) => forgotten.MayExist(known);

    /// <summary>Returns the tier with every change that was committed before the call.</summary>
    /// <exception cref="TierException">The metadata could not be read in time.</exception>
    public async Task<TierView> ReadLatestAsync(CancellationToken cancellation) =>
        view = TierView.Of(await Services.Metadata.ReadLatestAsync(Name, cancellation), Log, ReadBack.Damaged, view);

    /// <summary>Returns whether the segment with an offset may be copied now.</summary>
    public Task<bool> IsCopyDueAsync(long offset) => copier.IsDueAsync(offset);

    /// <summary>Runs work that may wait for the disk of the log.</summary>
    public Task<T> OnDiskAsync<T>(Func<T> work) => Services.Scheduler.ComputeOn(Log.Directory.Path, work);

    /// <summary>Starts work beside the turns, which is cancelled when the term ends.</summary>
    public void RunBeside(Func<CancellationToken, Task> work)
    {
        lock (gate)
        {
            CancellationToken cancellation = IsStopped ? new CancellationToken(canceled: true) : term.Token;
            Task started = Run(Scheduler, "beside a tiered partition", _ => work(cancellation), Services.Memory).Idle;
            beside = beside.IsCompleted ? started : Task.WhenAll(beside, started);
        }
    }

    /// <summary>Called when the leader or the configuration may have changed.</summary>
    public void Changed()
    {
        (LeaderEpoch, bool) now = (Hosted.Leadership.Epoch, Log.Config.IsCopied);
        if (now != role)
            EndTerm();
        role = now;
        Wake();
    }

    /// <summary>Ends the work for good.</summary>
    public override async Task StopAsync()
    {
        Task last = base.StopAsync();
        lock (gate)
            last = Task.WhenAll(last, beside);
        EndTerm();
        await last;
        following.Dispose();
    }

    private void EndTerm() => Interlocked.Exchange(ref term, new CancellationTokenSource()).Cancel();

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        CancellationToken ended = Volatile.Read(ref term).Token;
        try
        {
            // After the token is read: stopping ends only the current term.
            if (IsStopped || await TryTurnAsync(ended))
            {
                failures = 0;
                return NextTurn.WhenWoken;
            }

            // Not NextTurn.Retry: the end of the term also ends the pause.
            await Scheduler.Delay(Services.Retries.After(failures++), ended);
            return NextTurn.Now;
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The next term has its own turn.
            return NextTurn.WhenWoken;
        }
    }

    // Copying and deleting do not wait for each other's success: a store that is full refuses only one of them.
    private async Task<bool> TryTurnAsync(CancellationToken cancellation)
    {
        // The metadata wakes the partition when it is loaded. Its retries are those of one shard, and not of thousands of partitions.
        if (Log.Directory.IsOffline || View is null)
            return true;
        (BrokerId leader, LeaderEpoch epoch) = Hosted.Leadership;
        bool leads = leader == Services.NodeId;
        if (
            leads
            && readInEpoch != epoch
            && !await TryAsync("Reading the remote log metadata", null, () => CatchUpAsync(epoch, cancellation))
        )
            return false;
        if (!await TryAsync("Looking for segments in the object store", null, () => forgotten.RecordAsync(cancellation)))
            return false;
        bool isConfirmed = await TryAsync("Releasing copied segments", null, () => ConfirmAsync(cancellation));
        isConfirmed &= await TryAsync("Deleting a copy that was given up", null, () => copier.SettleAsync(cancellation));
        if (!leads)
            return await TryAsync(TierWork.Copying, Counts.Copies, () => ReplaceDamagedAsync(epoch, cancellation)) && isConfirmed;
        bool isExpired = await TryAsync("Deleting from tiered storage", Counts.Deletions, () => expiry.RunAsync(epoch, cancellation));
        bool isCopied = await TryAsync(TierWork.Copying, Counts.Copies, () => copier.RunAsync(epoch, leads: true, cancellation));
        if (Origin is { IsDone: false })
            isCopied &= await TryAsync("Copying from the origin's object store", null, () => Origin.RunAsync(cancellation));
        return isConfirmed && isExpired && isCopied;
    }

    private async Task<bool> TryAsync(string what, OperationCounts? counts, Func<Task> work)
    {
        try
        {
            await work();
            return true;
        }
        catch (Exception failure) when (failure is TierException or IOException)
        {
            if (Hosted.IsGone)
                return true;
            counts?.Failed(failure);
            Services.Failed(what, Name, failure);
            return false;
        }
    }

    // A leader that missed the copies of the one before it would take their offsets for lost.
    private async Task CatchUpAsync(LeaderEpoch epoch, CancellationToken cancellation)
    {
        await ReadLatestAsync(cancellation);
        readInEpoch = epoch;
    }

    // The leader may have removed the records before their copy was damaged.
    private async Task ReplaceDamagedAsync(LeaderEpoch epoch, CancellationToken cancellation)
    {
        if (!ReadBack.IsReplacementOverdue || !Log.Config.IsCopied)
            return;
        if (View?.EndsAtDamage(Log) == true)
            await copier.RunAsync(epoch, leads: false, cancellation);
        await expiry.DeleteReplacedAsync(cancellation);
    }

    private async Task ConfirmAsync(CancellationToken cancellation)
    {
        if (!Log.Config.IsTiered || View is not { } now)
            return;
        var local = new LocalPart(Log);
        long end = now.CopiedEnd(Log);
        if (end > Log.LocalStartOffset && now.CopyEndingAt(end) is { } newest)
            await Services.Confirmations.RunAsync(() => Services.Probe.EnsureAsync(newest, cancellation), cancellation);
        if (Log.Config.IsCopied)
            end = await ReadBack.ReleasedEndAsync(now, end);
        if (local.BaseOffsetOf(end) == Math.Max(local.TieredEnd, local.BaseOffsetOf(0)))
            return;
        await Services.Confirmations.RunAsync(
            () => Services.Scheduler.RunBlockingOn(Log.Directory.Path, () => local.ConfirmTiered(end, now.Epochs)),
            cancellation
        );
    }
}
