using Moldau.Broker.Handlers;
using Moldau.Broker.Requests;
using Moldau.Metadata;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Security;

namespace Moldau.Testing.Nodes;

/// <summary>
/// Fills the response to a request with an error. Where the response has no error for the whole request, each topic, partition or group of
/// the request gets it; where the API has neither, the connection is closed.
/// </summary>
internal static class ErrorResponses
{
    public static void Fill(RequestContext context, ErrorCode error)
    {
        short code = (short)error;
        var explained = new ApiError(error, AccessErrors.MessageOf(error, context.Handler.Key));
        switch (context)
        {
            case RequestContext<ProduceRequest, ProduceResponse> produce:
                // Without acknowledgement, a closed connection is the only sign, as in Kafka.
                produce.ClosesConnection = produce.Request.Acks == 0;
                Fill(produce.Request, produce.Response, code);
                break;
            case RequestContext<ListOffsetsRequest, ListOffsetsResponse> offsets:
                Fill(offsets.Request, offsets.Response, code);
                break;
            case RequestContext<OffsetCommitRequest, OffsetCommitResponse> commit:
                Fill(commit.Request, commit.Response, code);
                break;
            case RequestContext<TxnOffsetCommitRequest, TxnOffsetCommitResponse> commit:
                Fill(commit.Request, commit.Response, code);
                break;
            case RequestContext<OffsetFetchRequest, OffsetFetchResponse> { Version: >= 8 } fetch:
                foreach (OffsetFetchRequest.OffsetFetchRequestGroup group in fetch.Request.Groups)
                    fetch.Response.Groups.Add(new() { GroupId = group.GroupId, ErrorCode = code });
                break;
            case RequestContext<FindCoordinatorRequest, FindCoordinatorResponse> { Version: >= 4 } find:
                foreach (string key in find.Request.CoordinatorKeys)
                    find.Response.Coordinators.Add(
                        new()
                        {
                            Key = key,
                            NodeId = -1,
                            Host = "",
                            Port = -1,
                            ErrorCode = code,
                        }
                    );
                break;
            case RequestContext<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse> add:
                Fill(add.Request, add.Response, code);
                break;
            case RequestContext<CreateTopicsRequest, CreateTopicsResponse> create:
                ControllerErrors.Fill(create.Request, create.Response, explained);
                break;
            case RequestContext<DeleteTopicsRequest, DeleteTopicsResponse> delete:
                ControllerErrors.Fill(delete.Request, delete.Response, explained);
                break;
            case RequestContext<CreatePartitionsRequest, CreatePartitionsResponse> create:
                ControllerErrors.Fill(create.Request, create.Response, explained);
                break;
            default:
                context.Handler.Refuse(context, error);
                break;
        }
    }

    private static void Fill(ProduceRequest request, ProduceResponse response, short error)
    {
        foreach (ProduceRequest.TopicProduceData topic in request.TopicData)
        {
            ProduceResponse.TopicProduceResponse answer = response.Responses.Add();
            (answer.Name, answer.TopicId) = (topic.Name, topic.TopicId);
            foreach (ProduceRequest.PartitionProduceData partition in topic.PartitionData)
                answer.PartitionResponses.Add(
                    new()
                    {
                        Index = partition.Index,
                        ErrorCode = error,
                        BaseOffset = -1,
                    }
                );
        }
    }

    private static void Fill(ListOffsetsRequest request, ListOffsetsResponse response, short error)
    {
        foreach (ListOffsetsRequest.ListOffsetsTopic topic in request.Topics)
        {
            ListOffsetsResponse.ListOffsetsTopicResponse answer = response.Topics.Add();
            answer.Name = topic.Name;
            foreach (ListOffsetsRequest.ListOffsetsPartition partition in topic.Partitions)
                answer.Partitions.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = error });
        }
    }

    private static void Fill(OffsetCommitRequest request, OffsetCommitResponse response, short error)
    {
        foreach (OffsetCommitRequest.OffsetCommitRequestTopic topic in request.Topics)
        {
            OffsetCommitResponse.OffsetCommitResponseTopic answer = response.Topics.Add();
            (answer.Name, answer.TopicId) = (topic.Name, topic.TopicId);
            foreach (OffsetCommitRequest.OffsetCommitRequestPartition partition in topic.Partitions)
                answer.Partitions.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = error });
        }
    }

    private static void Fill(TxnOffsetCommitRequest request, TxnOffsetCommitResponse response, short error)
    {
        foreach (TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic topic in request.Topics)
        {
            TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic answer = response.Topics.Add();
            (answer.Name, answer.TopicId) = (topic.Name, topic.TopicId);
            foreach (TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition partition in topic.Partitions)
                answer.Partitions.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = error });
        }
    }

    private static void Fill(AddPartitionsToTxnRequest request, AddPartitionsToTxnResponse response, short error)
    {
        foreach (AddPartitionsToTxnRequest.AddPartitionsToTxnTopic topic in request.V3AndBelowTopics)
        {
            AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult answer = response.ResultsByTopicV3AndBelow.Add();
            answer.Name = topic.Name;
            foreach (int partition in topic.Partitions)
                answer.ResultsByPartition.Add(new() { PartitionIndex = partition, PartitionErrorCode = error });
        }
    }
}
