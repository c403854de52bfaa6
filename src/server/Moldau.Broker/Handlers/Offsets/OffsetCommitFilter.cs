using Moldau.Broker.Coordination.Groups;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Selects the partitions of an OffsetCommit or TxnOffsetCommit that exist and that the client may use. The others are answered with an
/// error, and do not prevent them.
/// </summary>
/// <param name="topics">The topics.</param>
/// <param name="api">The API whose permissions apply.</param>
/// <param name="tables">Signs the proofs for changes of tables; null to refuse them.</param>
internal sealed class OffsetCommitFilter(GroupTopics topics, ApiKey api, TableChangeAudit? tables = null)
{
    /// <summary>
    /// Returns the part of the request for partitions that exist, with topic names and ids. The others are answered with an error.
    /// </summary>
    /// <param name="access">The permissions of the client.</param>
    /// <param name="request">The request.</param>
    /// <param name="byId">Whether the request has ids of topics, or names.</param>
    /// <param name="answer">Gets the errors.</param>
    public OffsetCommitRequest SelectExisting(Access access, OffsetCommitRequest request, bool byId, OffsetCommitAnswer answer)
    {
        var existing = new OffsetCommitRequest
        {
            GroupId = request.GroupId,
            MemberId = request.MemberId,
            GroupInstanceId = request.GroupInstanceId,
            GenerationIdOrMemberEpoch = request.GenerationIdOrMemberEpoch,
            RetentionTimeMs = request.RetentionTimeMs,
        };
        foreach (OffsetCommitRequest.OffsetCommitRequestTopic asked in request.Topics)
        {
            ErrorCode error = topics.Find(access, api, byId, asked.Name, asked.TopicId, out TopicImage? topic);
            // A late commit of a replaced mirror coordinator must not set back the consumers that have moved here.
            if (topic is not null && request.IsMirrored && !topics.IsCopied(topic))
                error = ErrorCode.PolicyViolation;
            var taken = new OffsetCommitRequest.OffsetCommitRequestTopic
            {
                Name = topic?.Name ?? asked.Name,
                TopicId = topic?.Id ?? asked.TopicId,
            };
            foreach (OffsetCommitRequest.OffsetCommitRequestPartition partition in asked.Partitions)
            {
                ErrorCode refusal = error == ErrorCode.None ? Admit(access, request.GroupId, topic!, partition) : error;
                if (refusal == ErrorCode.None)
                    taken.Partitions.Add(partition);
                else
                    answer.Refuse(taken, partition, refusal);
            }

            if (taken.Partitions.Count > 0)
                existing.Topics.Add(taken);
        }

        return existing;
    }

    /// <summary>Returns the answer with one error for all partitions: the API has none for the whole request.</summary>
    public static OffsetCommitResponse Refused(OffsetCommitRequest request, ErrorCode error)
    {
        var answer = new OffsetCommitAnswer(new OffsetCommitResponse());
        foreach (OffsetCommitRequest.OffsetCommitRequestTopic topic in request.Topics)
        {
            foreach (OffsetCommitRequest.OffsetCommitRequestPartition partition in topic.Partitions)
                answer.Refuse(topic, partition, error);
        }

        return answer.Response;
    }

    private ErrorCode Admit(Access access, string group, TopicImage topic, OffsetCommitRequest.OffsetCommitRequestPartition partition) =>
        topic.Partition(partition.PartitionIndex) is null ? ErrorCode.UnknownTopicOrPartition
        : !TableChangeAudit.IsProof(group, partition) ? ErrorCode.None
        : tables?.Sign(access, partition) ?? ErrorCode.InvalidRequest;
}
