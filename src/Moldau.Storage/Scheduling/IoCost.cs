namespace Moldau.Storage.Scheduling;

/// <summary>Represents what some work takes from a volume.</summary>
/// <param name="Operations">The operations, which count against the volume's IOPS.</param>
/// <param name="Bytes">The bytes, which count against its bandwidth.</param>
/// <param name="Steps">The operations that wait for one another, each of which takes the volume's latency.</param>
internal readonly record struct IoCost(double Operations, long Bytes, int Steps)
{
    /// <summary>The most that cloud volumes count as one operation.</summary>
    public const int OperationBytes = 256 * 1024;

    /// <summary>The writes with which a file system commits the new size of a file: two on ext4, one on XFS.</summary>
    public const int CommitWrites = 2;

    /// <summary>What Linux reads ahead by default. A sequential reader has up to two such operations in flight.</summary>
    public const int ReadAheadBytes = 128 * 1024;

    /// <summary>Returns the cost of writing bytes without a commit of the file system.</summary>
    public static IoCost OfWrite(long bytes) => bytes <= 0 ? default : new(1 + bytes / OperationBytes, bytes + Limits.BlockBytes, 1);

    /// <summary>Returns the cost of flushing a file that has grown. Concurrent flushes share a commit.</summary>
    public static IoCost OfAppend(long bytes, int concurrent = 1) =>
        bytes <= 0 ? default : OfWrite(bytes).And(new((double)CommitWrites / concurrent, Limits.BlockBytes, CommitWrites));

    /// <summary>Returns the cost of reading bytes in order.</summary>
    public static IoCost OfRead(long bytes) =>
        bytes <= 0 ? default : new(1 + bytes / ReadAheadBytes, bytes, 1 + (int)(bytes / (2 * ReadAheadBytes)));

    /// <summary>Returns the cost of this work followed by other work.</summary>
    public IoCost And(in IoCost next) => new(Operations + next.Operations, Bytes + next.Bytes, Steps + next.Steps);
}
