using Moldau.Broker.Partitions;
using Moldau.Broker.Requests;
using Moldau.Broker.Sharing;
using Moldau.Coordinators.Sharing;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>Handles the acknowledgements in ShareFetch and ShareAcknowledge requests.</summary>
internal sealed class ShareAcknowledgements(SharePartitionTable shares, PartitionFinder partitions, ShareStatistics statistics)
{
    private const short FirstVersionWithRenewal = 2;

    /// <summary>The length at which the cause of a failure is cut. It is kept in memory until its dead letter is written.</summary>
    private const int CauseCharactersMax = 1000;

    /// <summary>Acknowledges records of a partition. Completes when that is written.</summary>
    /// <param name="context">The request.</param>
    /// <param name="memberId">The member.</param>
    /// <param name="key">The share partition.</param>
    /// <param name="acknowledgements">The acknowledgements, none of which refers to the request.</param>
    /// <param name="hasRenewals">Whether the request says that it extends locks.</param>
    public async Task<ErrorCode> AcknowledgeAsync(
        RequestContext context,
        string memberId,
        SharePartitionKey key,
        IReadOnlyList<Acknowledgement> acknowledgements,
        bool hasRenewals
    )
    {
        if (partitions.NameOf(key.TopicId) is not { } topic)
            return ErrorCode.UnknownTopicId;
        if (!AreValid(acknowledgements, hasRenewals && context.Version >= FirstVersionWithRenewal))
            return ErrorCode.InvalidRequest;
        ErrorCode error = context.Check(ResourceType.Topic, topic);
        if (error == ErrorCode.None)
            error = partitions.Find(key.TopicId, key.Partition, out IPartition? hosted) is not ErrorCode.None and var missing
                ? missing
                : hosted!.CheckLeader(-1);
        if (error != ErrorCode.None || acknowledgements.Count == 0)
            return error;
        // Without a share partition, all locks are lost.
        if (shares.Find(key) is not { } share)
            return ErrorCode.InvalidRecordState;
        error = await share.AcknowledgeAsync(memberId, acknowledgements);
        if (error == ErrorCode.None)
            statistics.Acknowledged(acknowledgements);
        return error;
    }

    /// <summary>Returns an acknowledgement that does not refer to the message.</summary>
    public static Acknowledgement Read(long first, long last, IEnumerable<sbyte> types, string? cause) =>
        new(first, last, [.. types.Select(static type => (AcknowledgeType)type)])
        {
            Cause = string.IsNullOrEmpty(cause) ? null : cause[..Math.Min(cause.Length, CauseCharactersMax)],
        };

    private static bool AreValid(IReadOnlyList<Acknowledgement> acknowledgements, bool canRenew)
    {
        AcknowledgeType highest = canRenew ? AcknowledgeType.Renew : AcknowledgeType.Reject;
        long next = 0;
        foreach ((long first, long last, IReadOnlyList<AcknowledgeType> types) in acknowledgements)
        {
            bool isValid =
                first >= next
                && last >= first
                && types.Count > 0
                && (types.Count == 1 || last - first == types.Count - 1)
                && types.All(type => type >= AcknowledgeType.Gap && type <= highest);
            if (!isValid)
                return false;
            next = last;
        }

        return true;
    }
}
