using System.Runtime.CompilerServices;
using Moldau.Broker.Scheduling;
using Moldau.Protocol;

namespace Moldau.Broker.Partitions;

/// <summary>
/// Represents a read from the tier that its owner does not await. Owns the region of the result until it is taken, and releases it
/// otherwise, also if it arrives after <see cref="Dispose"/>. Used by one caller at a time.
/// </summary>
internal sealed class TierRead : IDisposable
{
    private readonly CancellationTokenSource abandoned = new();
    private readonly Task<PartitionRead> reading;
    private bool isTaken;

    /// <summary>Begins a read.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="range">What to read.</param>
    /// <param name="watchers">Woken when the read ends, unless it ends at once.</param>
    public TierRead(IPartition partition, ReadRange range, Watchers watchers)
    {
        Range = range;
        reading = partition.Reader.ReadTierAsync(range, abandoned.Token).AsTask();
        if (!reading.IsCompleted)
            _ = WakeAsync(watchers);
    }

    /// <summary>Gets what is read.</summary>
    public ReadRange Range { get; }

    /// <summary>Gets whether the read has ended.</summary>
    public bool IsDone => reading.IsCompleted;

    /// <summary>Gets the size of the records; 0 until they are there.</summary>
    public int Bytes => reading.IsCompletedSuccessfully ? reading.Result.Records.Length : 0;

    /// <summary>Returns the result of a read that has ended. The caller owns its region.</summary>
    public PartitionRead Take()
    {
        Invariant.That(IsDone && !isTaken);
        isTaken = true;
        return reading.GetAwaiter().GetResult();
    }

    /// <summary>Ends the wait for the tier. The download continues, so that a later read finds it.</summary>
    public void Dispose()
    {
        abandoned.Cancel();
        _ = ReleaseAsync();
    }

    private async Task WakeAsync(Watchers watchers)
    {
        await EndOfReading();
        watchers.Wake();
    }

    private async Task ReleaseAsync()
    {
        await EndOfReading();
        if (!isTaken && reading.IsCompletedSuccessfully)
            (await reading).Release();
        abandoned.Dispose();
    }

    // An exception belongs to the caller of Take.
    private ConfiguredTaskAwaitable EndOfReading() =>
        ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
}
