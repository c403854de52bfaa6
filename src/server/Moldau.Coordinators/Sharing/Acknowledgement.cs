namespace Moldau.Coordinators.Sharing;

/// <summary>Specifies what a member says of a record, with the numbers of the protocol.</summary>
public enum AcknowledgeType : sbyte
{
    /// <summary>There is no record at the offset.</summary>
    Gap = 0,

    /// <summary>The record has been processed.</summary>
    Accept = 1,

    /// <summary>The record is to be delivered again.</summary>
    Release = 2,

    /// <summary>The record cannot be processed.</summary>
    Reject = 3,

    /// <summary>The member needs more time (KIP-1222).</summary>
    Renew = 4,
}

/// <summary>Represents what a member says of consecutive records.</summary>
/// <param name="First">The offset of the first record.</param>
/// <param name="Last">The offset of the last record.</param>
/// <param name="Types">One for each record, or one for all.</param>
public readonly record struct Acknowledgement(long First, long Last, IReadOnlyList<AcknowledgeType> Types)
{
    /// <summary>Gets why the member releases or rejects the records; null if it does not say.</summary>
    public string? Cause { get; init; }

    /// <summary>Returns the records from an offset on, as ranges with the same type.</summary>
    internal IEnumerable<(long First, long Last, AcknowledgeType Type)> RunsFrom(long offset)
    {
        long first = Math.Max(First, offset);
        if (Types.Count == 1)
        {
            yield return (first, Last, Types[0]);
            yield break;
        }

        while (first <= Last)
        {
            AcknowledgeType type = Types[(int)(first - First)];
            long last = first;
            while (last < Last && Types[(int)(last + 1 - First)] == type)
                last++;
            yield return (first, last, type);
            first = last + 1;
        }
    }
}
