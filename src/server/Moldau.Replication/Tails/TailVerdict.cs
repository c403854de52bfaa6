namespace Moldau.Replication.Tails;

/// <summary>Specifies what follows from the answer of a replica.</summary>
public enum TailAction
{
    /// <summary>Repeat the question.</summary>
    AskAgain,

    /// <summary>Ask for the first records of the replica, so that it compares the epochs.</summary>
    AskFromStart,

    /// <summary>Repeat the question without the epoch of the last record.</summary>
    AskWithoutEpoch,

    /// <summary>Ask this replica no more: it has nothing that continues the log.</summary>
    Skip,

    /// <summary>Copy the records of the replica.</summary>
    Append,

    /// <summary>Ask no replica any more: the log has all committed records.</summary>
    Finish,

    /// <summary>Ask this replica no more, and report that the log lacks records which cannot be copied.</summary>
    ReportLack,
}

/// <summary>Represents a decision of <see cref="TailDecision"/>.</summary>
/// <param name="Action">What to do.</param>
/// <param name="Reason">Completes a sentence that begins with the other broker.</param>
/// <param name="CommittedEnd">The offset up to which the answer shows records to be committed; 0 if it shows none.</param>
public readonly record struct TailVerdict(TailAction Action, string Reason, long CommittedEnd = 0);
