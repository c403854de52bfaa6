using Moldau.Broker.Publishing;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Handlers;

/// <summary>
/// Delays the responses of the controller until this node has published the change of the topics, so that a client that has created a topic
/// finds it. Needed where another node is the controller, which is ahead of this one.
/// </summary>
internal sealed class TopicPublication(MetadataCache metadata, IScheduler scheduler)
{
    /// <summary>Maximum delay. Another client may undo the change before this node has seen it.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(500);

    public Task WaitAsync(CreateTopicsRequest request, CreateTopicsResponse response) =>
        WaitAsync(request.ValidateOnly, image =>
            response.Topics.All(topic => topic.ErrorCode != (short)ErrorCode.None || image.Topics.Find(topic.Name) is not null)
        );

    public Task WaitAsync(CreatePartitionsRequest request, CreatePartitionsResponse response)
    {
        ILookup<string, int> counts = request.Topics.ToLookup(static asked => asked.Name, static asked => asked.Count);
        return WaitAsync(request.ValidateOnly, image =>
            response.Results.All(result =>
                result.ErrorCode != (short)ErrorCode.None
                || image.Topics.Find(result.Name) is not { } topic
                || counts[result.Name].All(count => topic.Partitions.Count >= count)
            )
        );
    }

    public Task WaitAsync(DeleteTopicsResponse response) =>
        WaitAsync(false, image =>
            response.Responses.All(result =>
                result.ErrorCode != (short)ErrorCode.None
                || result.Name is null
                || image.Topics.Find(result.Name) is not { } topic
                || (result.TopicId != Uuid.Zero && topic.Id != result.TopicId)
            )
        );

    private Task WaitAsync(bool isValidation, Func<MetadataImage, bool> isPublished) =>
        isValidation ? Task.CompletedTask : metadata.HoldsWithinAsync(isPublished, LongestWait, scheduler);
}
