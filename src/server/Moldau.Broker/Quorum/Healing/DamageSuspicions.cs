using Moldau.Runtime;

namespace Moldau.Broker.Quorum.Healing;

/// <summary>Represents a reason to check the files of the metadata log.</summary>
/// <param name="Offset">The offset of a read that has failed; -1 if there was none.</param>
/// <param name="StopsReplay">Whether a listener cannot continue, so that no new snapshot can replace the damage.</param>
internal sealed record Suspicion(long Offset, bool StopsReplay);

/// <summary>Passes the most urgent suspicion of damage to the raft loop. Thread-safe.</summary>
/// <param name="raised">Signalled with each suspicion.</param>
internal sealed class DamageSuspicions(Signal raised)
{
    private Suspicion? pending;
    private bool isPromiseCheckDue;

    /// <summary>Asks the loop to check the files.</summary>
    /// <inheritdoc cref="Suspicion"/>
    public void Raise(long offset = -1, bool stopsReplay = false)
    {
        var suspicion = new Suspicion(offset, stopsReplay);
        if (stopsReplay)
            Volatile.Write(ref pending, suspicion);
        else
            Interlocked.CompareExchange(ref pending, suspicion, null);
        raised.Set();
    }

    /// <summary>Asks the loop, which owns them, to check the files with the promises.</summary>
    public void RaisePromiseCheck()
    {
        Volatile.Write(ref isPromiseCheckDue, true);
        raised.Set();
    }

    /// <summary>Returns whether the promises are to be checked, once for each request.</summary>
    public bool TakePromiseCheck() => Interlocked.Exchange(ref isPromiseCheckDue, false);

    /// <summary>Removes and returns the suspicion; null if there is none.</summary>
    public Suspicion? Take() => Interlocked.Exchange(ref pending, null);
}
