namespace Moldau.Security.Quotas;

/// <summary>Represents the quota of one request that creates or deletes partitions (KIP-599).</summary>
public interface IMutationQuota
{
    /// <summary>
    /// Counts partitions that the request creates or deletes. Returns false if the quota refuses them: the topic is answered
    /// THROTTLING_QUOTA_EXCEEDED.
    /// </summary>
    bool TryTake(int partitions);
}
