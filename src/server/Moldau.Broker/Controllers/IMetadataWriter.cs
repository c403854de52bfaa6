using System.Collections.Immutable;
using Moldau.Broker.Quorum;
using Moldau.Metadata;

namespace Moldau.Broker.Controllers;

/// <summary>Appends the controller's records to the metadata log. Called from the controller's loop.</summary>
internal interface IMetadataWriter
{
    /// <summary>Gets whether the log accepts another append. If not, it does after the next commit.</summary>
    bool HasRoom { get; }

    /// <summary>Gets the node ids of the voters, which can change while this node leads.</summary>
    ImmutableArray<int> VoterIds { get; }

    /// <summary>Gets the quorum's <c>kraft.version</c>, which can rise while this node leads.</summary>
    short KRaftVersion { get; }

    /// <summary>Returns the offset of the next appended record; null when this node no longer leads in that epoch.</summary>
    long? NextOffset(int epoch);

    /// <summary>
    /// Assigns offsets to records and encodes them, in one batch if <paramref name="isAtomic"/>. Appends nothing. Returns null when this
    /// node no longer leads in that epoch.
    /// </summary>
    /// <exception cref="MetadataBatchTooLargeException">The records do not fit into a batch.</exception>
    /// <exception cref="Protocol.MessageVersionException">A record cannot be encoded.</exception>
    PreparedAppend? Prepare(int epoch, IReadOnlyList<MetadataRecord> records, bool isAtomic);

    /// <summary>Appends the records that were prepared last. Returns false when this node no longer leads in that epoch.</summary>
    bool TryAppend(PreparedAppend prepared);
}
