using Moldau.Coordinators.Sharing;
using Moldau.Protocol;

namespace Moldau.Broker.Sharing;

/// <summary>Represents what a member has got of a partition.</summary>
/// <param name="Error">NONE, or why the partition cannot be read.</param>
/// <param name="Records">The batches, some of whose records may belong to other members. Their region has to be sent or released.</param>
/// <param name="Acquired">The records that the member has locked.</param>
/// <param name="NeedsDisk">Whether nothing was read, because the read has to wait for the disk and must not.</param>
internal readonly record struct ShareRead(
    ErrorCode Error,
    RecordBytes Records,
    IReadOnlyList<AcquiredRecords> Acquired,
    bool NeedsDisk = false
)
{
    /// <summary>Gets whether some of the records are not delivered again.</summary>
    public bool HasLastDelivery { get; init; }

    public static readonly ShareRead Nothing = Failed(ErrorCode.None);

    public static readonly ShareRead Cold = Nothing with { NeedsDisk = true };

    public static ShareRead Failed(ErrorCode error) => new(error, RecordBytes.Empty, []);
}
