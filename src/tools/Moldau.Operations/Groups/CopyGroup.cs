namespace Moldau.Operations.Groups;

/// <summary>Names the groups in which <c>moldau topic copy</c> keeps its progress. No application reads with them.</summary>
internal static class CopyGroup
{
    private const string Prefix = "moldau-copy-";

    /// <summary>Returns the group for the copies of a topic.</summary>
    public static string Of(string clusterId, string topic) => $"{Prefix}{clusterId}-{topic}";

    /// <summary>Returns whether a group is that of a copy.</summary>
    public static bool IsOwn(string group) => group.StartsWith(Prefix, StringComparison.Ordinal);
}
