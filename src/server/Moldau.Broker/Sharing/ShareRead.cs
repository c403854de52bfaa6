using Moldau.Coordinators.Sharing;
using Moldau.Protocol;

namespace Moldau.Broker.Sharing;

/// <summary>Represents what a member has got of a partition.</summary>
/// <param name="Error">NONE, or why the partition cannot be read.</param>
/// <param name="Records">The batches, some of whose records may belong to other members. Their region has to be sent or released.</param>
/// <param name="Acquired">The records that the member has locked.</param>
internal readonly record struct ShareRead(ErrorCode Error, RecordBytes Records, IReadOnlyList<AcquiredRecords> Acquired)
{
    /// <summary>Gets whether some of the records are not delivered again.</summary>
    public bool HasLastDelivery { get; init; }

    public static readonly ShareRead Nothing = Failed(ErrorCode.None);

    public static ShareRead Failed(ErrorCode error) => new(error, RecordBytes.Empty, []);
}
