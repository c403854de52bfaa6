using Moldau.Metadata.Configuration.Rules;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Metadata.Control;

/// <summary>Handles DeleteTopics.</summary>
internal sealed class TopicDeletion(ControllerOptions options, ControllerState state)
{
    /// <summary>Handles DeleteTopics (key 20), by name or, from v6, by id. Each topic succeeds or fails on its own.</summary>
    /// <remarks>
    /// Errors by topic: UNKNOWN_TOPIC_OR_PARTITION (name), UNKNOWN_TOPIC_ID (id), TOPIC_AUTHORIZATION_FAILED, INVALID_REQUEST (name and id,
    /// neither, the same topic twice, or the metadata of tiered topics), TOPIC_DELETION_DISABLED (before v3 INVALID_REQUEST),
    /// THROTTLING_QUOTA_EXCEEDED.
    /// </remarks>
    internal ControllerResult<DeleteTopicsResponse> Delete(ControllerContext context, DeleteTopicsRequest request)
    {
        var response = new DeleteTopicsResponse();
        if (!options.DeleteTopicEnable)
        {
            ErrorCode disabled = context.ApiVersion < 3 ? ErrorCode.InvalidRequest : ErrorCode.TopicDeletionDisabled;
            foreach (string name in request.TopicNames)
                Add(response, name, Uuid.Zero, new ApiError(disabled));
            foreach (DeleteTopicsRequest.DeleteTopicState topic in request.Topics)
                Add(response, topic.Name, topic.TopicId, new ApiError(disabled));
            return ControllerResult<DeleteTopicsResponse>.Of(response);
        }

        var names = new RequestedItems<string>();
        var ids = new RequestedItems<Uuid>();
        foreach (string name in request.TopicNames)
            names.Add(name);
        foreach (DeleteTopicsRequest.DeleteTopicState topic in request.Topics)
        {
            if (topic.Name is not null && topic.TopicId != Uuid.Zero)
                Add(
                    response,
                    topic.Name,
                    topic.TopicId,
                    new ApiError(ErrorCode.InvalidRequest, "You may not specify both topic name and topic id.")
                );
            else if (topic.Name is not null)
                names.Add(topic.Name);
            else if (topic.TopicId != Uuid.Zero)
                ids.Add(topic.TopicId);
            else
                Add(response, null, Uuid.Zero, new ApiError(ErrorCode.InvalidRequest, "Neither topic name nor id were specified."));
        }

        foreach (string name in names.Duplicates)
            Add(response, name, Uuid.Zero, new ApiError(ErrorCode.InvalidRequest, "Duplicate topic name."));
        foreach (Uuid id in ids.Duplicates)
            Add(response, null, id, new ApiError(ErrorCode.InvalidRequest, "Duplicate topic id."));

        var chosen = new OrderedDictionary<Uuid, TopicImage>();
        foreach (Uuid id in ids.Unique)
        {
            TopicImage? topic = state.Topics.Find(id);
            if (topic is null)
                Add(response, null, id, new ApiError(ErrorCode.UnknownTopicId, "This server does not host this topic ID."));
            else if (MayDelete(context.Access, topic.Name))
                chosen.Add(id, topic);
            else
                Refuse(response, MayDescribe(context.Access, topic.Name) ? topic.Name : null, id);
        }

        foreach (string name in names.Unique)
        {
            TopicImage? topic = state.Topics.Find(name);
            if (!MayDescribe(context.Access, name) || (topic is not null && !MayDelete(context.Access, name)))
                Refuse(response, name, Uuid.Zero);
            else if (topic is null)
                Add(
                    response,
                    name,
                    Uuid.Zero,
                    new ApiError(ErrorCode.UnknownTopicOrPartition, "This server does not host this topic-partition.")
                );
            else if (chosen.Remove(topic.Id) || ids.IsDuplicate(topic.Id))
                Add(
                    response,
                    name,
                    topic.Id,
                    new ApiError(ErrorCode.InvalidRequest, "The provided topic name maps to an ID that was already supplied.")
                );
            else
                chosen.Add(topic.Id, topic);
        }

        var records = new List<MetadataRecord>();
        foreach (TopicImage topic in chosen.Values)
        {
            ApiError error = Objection(topic) ?? context.TakeQuota(topic.Partitions.Count);
            if (!error.IsFailure)
                records.Add(new MetadataRecord(new RemoveTopicRecord { TopicId = topic.Id }, 0));
            Add(response, topic.Name, topic.Id, error);
        }

        return new ControllerResult<DeleteTopicsResponse>(records, response, true);
    }

    // Kafka deletes the topic. Each tiered log would then start with its local part, for good.
    private ApiError? Objection(TopicImage topic) =>
        topic.Name == TopicNames.RemoteLogMetadata
        && state.Topics.All.Any(each => TierRules.IsTiered(state.Image.Configs.Of(ConfigResource.Topic(each.Name))))
            ? new ApiError(
                ErrorCode.InvalidRequest,
                $"Without {topic.Name}, tiered segments would no longer be found. First delete the tiered topics, or switch their "
                    + "remote storage off."
            )
            : null;

    private static bool MayDelete(Access access, string name) =>
        access.Check(ApiKey.DeleteTopics, ResourceType.Topic, name) == ErrorCode.None;

    // As in Kafka, a client that may delete every topic may also know of every topic. Asked first and quietly, so that the audit log has no
    // refusal for a topic that is deleted.
    private static bool MayDescribe(Access access, string name) =>
        (access with { IsQuiet = true }).AllowsOnCluster(AclOperation.Delete)
        || access.Check(ApiKey.Metadata, ResourceType.Topic, name) == ErrorCode.None;

    private static void Refuse(DeleteTopicsResponse response, string? name, Uuid id) =>
        Add(response, name, id, ApiError.Refused(ErrorCode.TopicAuthorizationFailed, ApiKey.DeleteTopics, name));

    private static void Add(DeleteTopicsResponse response, string? name, Uuid id, ApiError error) =>
        response.Responses.Add(
            new DeleteTopicsResponse.DeletableTopicResult
            {
                Name = name,
                TopicId = id,
                ErrorCode = (short)error.Code,
                ErrorMessage = error.Message,
            }
        );

    /// <summary>Collects requested names or ids in order, and separates duplicates.</summary>
    private sealed class RequestedItems<T>
        where T : notnull
    {
        private readonly HashSet<T> seen = [],
            duplicates = [];
        private readonly List<T> items = [];

        internal IEnumerable<T> Unique => items.Where(item => !duplicates.Contains(item));

        internal IEnumerable<T> Duplicates => items.Where(duplicates.Contains);

        internal bool IsDuplicate(T item) => duplicates.Contains(item);

        internal void Add(T item)
        {
            if (seen.Add(item))
                items.Add(item);
            else
                duplicates.Add(item);
        }
    }
}
