namespace Moldau.Runtime.Files;

/// <summary>Lists the sizes in which file systems and volumes work.</summary>
internal static class DiskUnits
{
    /// <summary>The block of a file system: the alignment of direct I/O, and what a misdirected write replaces.</summary>
    public const int BlockBytes = 4096;

    /// <summary>The most that cloud volumes count as one operation.</summary>
    public const int OperationBytes = 256 * 1024;

    /// <summary>Bytes that an uncached read fetches at a time, one huge page: the system does not read ahead for it.</summary>
    public const int UncachedReadBytes = 2 * 1024 * 1024;
}
