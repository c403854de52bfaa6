using Moldau.Client.Admin;
using Moldau.Operations;

namespace Moldau.Web.Records;

/// <summary>Represents how a <see cref="RecordScan"/> reads.</summary>
/// <param name="Cluster">The access with which it looks up the bounds of the partitions.</param>
/// <param name="Deserializer">Decodes the records.</param>
internal sealed record ScanOptions(IClusterAccess Cluster, RecordDeserializer Deserializer)
{
    /// <summary>Gets the access with which it reads. Its timeout is how long a partition may be silent.</summary>
    public IClusterAccess Reader { get; init; } = Cluster;

    /// <summary>Gets the JSON fields that it keeps of each record, besides the beginnings of key and value.</summary>
    public IReadOnlyList<FieldColumn> Columns { get; init; } = [];

    /// <summary>Gets whether it reads from newer records to older ones.</summary>
    public bool IsBackwards { get; init; }

    /// <summary>Gets whether it selects records of open and aborted transactions.</summary>
    public bool ShowsUncommitted { get; init; }

    /// <summary>Gets where a partition ends: at its high watermark, or with read_committed at its first open transaction.</summary>
    public IsolationLevel Ends { get; init; }

    /// <summary>Gets the connections of <see cref="Reader"/> that it borrows for its fetches; null to open its own.</summary>
    public TailConnections? Connections { get; init; }
}
