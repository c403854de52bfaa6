using System.Collections.Immutable;

namespace Moldau.Metadata.Control;

/// <summary>
/// Represents what the controller knows of the metadata quorum. Raft keeps it in its control records, and the shell updates it.
/// </summary>
internal sealed class MetadataQuorum(ImmutableArray<int> nodeIds)
{
    /// <summary>Gets or sets the node ids of the voters.</summary>
    internal ImmutableArray<int> NodeIds { get; set; } = nodeIds;

    /// <summary>Gets or sets the finalized level of <c>kraft.version</c>.</summary>
    internal short KRaftVersion { get; set; } = 1;
}
