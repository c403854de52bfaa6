using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Fills the responses that repeat an error for each topic or partition of a request, when the controller has not answered the request.
/// </summary>
internal static class ControllerErrors
{
    public static void Fill(CreateTopicsRequest request, CreateTopicsResponse response, ApiError error)
    {
        foreach (CreateTopicsRequest.CreatableTopic topic in request.Topics)
        {
            CreateTopicsResponse.CreatableTopicResult result = response.Topics.Add();
            (result.Name, result.ErrorCode, result.ErrorMessage) = (topic.Name, (short)error.Code, error.Message);
        }
    }

    public static void Fill(DeleteTopicsRequest request, DeleteTopicsResponse response, ApiError error)
    {
        foreach (string name in request.TopicNames)
            Add(name, Uuid.Zero);
        foreach (DeleteTopicsRequest.DeleteTopicState topic in request.Topics)
            Add(topic.Name, topic.TopicId);

        void Add(string? name, Uuid id)
        {
            DeleteTopicsResponse.DeletableTopicResult result = response.Responses.Add();
            (result.Name, result.TopicId, result.ErrorCode) = (name, id, (short)error.Code);
        }
    }

    public static void Fill(CreatePartitionsRequest request, CreatePartitionsResponse response, ApiError error)
    {
        foreach (CreatePartitionsRequest.CreatePartitionsTopic topic in request.Topics)
            response.Results.Add(new() { Name = topic.Name, ErrorCode = (short)error.Code });
    }

    public static void Fill(AlterClientQuotasRequest request, AlterClientQuotasResponse response, ApiError error)
    {
        foreach (AlterClientQuotasRequest.EntryData entry in request.Entries)
            Add(response, entry, error);
    }

    /// <summary>Appends the result for an entity.</summary>
    public static void Add(AlterClientQuotasResponse response, AlterClientQuotasRequest.EntryData entry, ApiError error)
    {
        AlterClientQuotasResponse.EntryData result = response.Entries.Add();
        (result.ErrorCode, result.ErrorMessage) = ((short)error.Code, error.Message);
        foreach (AlterClientQuotasRequest.EntityData part in entry.Entity)
            result.Entity.Add(new AlterClientQuotasResponse.EntityData { EntityType = part.EntityType, EntityName = part.EntityName });
    }

    public static void Fill(CreateAclsRequest request, CreateAclsResponse response, ApiError error)
    {
        for (int i = 0; i < request.Creations.Count; i++)
            response.Results.Add(new() { ErrorCode = (short)error.Code, ErrorMessage = error.Message });
    }

    public static void Fill(DeleteAclsRequest request, DeleteAclsResponse response, ApiError error)
    {
        for (int i = 0; i < request.Filters.Count; i++)
            response.FilterResults.Add(new() { ErrorCode = (short)error.Code, ErrorMessage = error.Message });
    }

    public static void Fill(ElectLeadersRequest request, ElectLeadersResponse response, ApiError error)
    {
        foreach (ElectLeadersRequest.TopicPartitionsEntry topic in request.TopicPartitions ?? [])
        {
            ElectLeadersResponse.ReplicaElectionResult result = response.ReplicaElectionResults.Add();
            result.Topic = topic.Topic;
            foreach (int partition in topic.Partitions)
            {
                ElectLeadersResponse.PartitionResultEntry entry = result.PartitionResult.Add();
                (entry.PartitionId, entry.ErrorCode, entry.ErrorMessage) = (partition, (short)error.Code, error.Message);
            }
        }
    }

    public static void Fill(AlterPartitionReassignmentsRequest request, AlterPartitionReassignmentsResponse response, ApiError error)
    {
        (response.ErrorMessage, response.AllowReplicationFactorChange) = (error.Message, request.AllowReplicationFactorChange);
        foreach (AlterPartitionReassignmentsRequest.ReassignableTopic topic in request.Topics)
        {
            AlterPartitionReassignmentsResponse.ReassignableTopicResponse result = response.Responses.Add();
            result.Name = topic.Name;
            foreach (AlterPartitionReassignmentsRequest.ReassignablePartition partition in topic.Partitions)
            {
                AlterPartitionReassignmentsResponse.ReassignablePartitionResponse entry = result.Partitions.Add();
                (entry.PartitionIndex, entry.ErrorCode, entry.ErrorMessage) = (partition.PartitionIndex, (short)error.Code, error.Message);
            }
        }
    }

    public static void Fill(AlterUserScramCredentialsRequest request, AlterUserScramCredentialsResponse response, ApiError error)
    {
        IEnumerable<string> deleted = request.Deletions.Select(static deletion => deletion.Name);
        foreach (string user in deleted.Union(request.Upsertions.Select(static upsertion => upsertion.Name), StringComparer.Ordinal))
        {
            AlterUserScramCredentialsResponse.AlterUserScramCredentialsResult result = response.Results.Add();
            (result.User, result.ErrorCode, result.ErrorMessage) = (user, (short)error.Code, error.Message);
        }
    }
}
