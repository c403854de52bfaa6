using Moldau.Coordinators.Runtime;

namespace Moldau.Coordinators.Transactions;

/// <summary>Specifies how far a shard that holds its markers has come.</summary>
public enum MarkerHold
{
    /// <summary>A commit has waited for its markers for too long, another hold has not ended, or the shard is not loaded.</summary>
    Stuck,

    /// <summary>Markers of earlier commits are still being written.</summary>
    Draining,

    /// <summary>Each committed transaction has all of its markers, or none.</summary>
    Quiet,
}

/// <summary>Ends a hold that nobody has released.</summary>
internal sealed record MarkerHoldTimer : TransactionTimer;
