namespace Moldau.Storage.Integrity;

/// <summary>The exception for an operation that needs records which are known to be damaged. The damage has been reported.</summary>
internal sealed class DamagedRangeException(DamagedRange range) : IOException(range.ToString());
