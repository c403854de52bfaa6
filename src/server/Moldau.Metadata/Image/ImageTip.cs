using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Metadata.Image;

/// <summary>Replays records on an image, and keeps the image from before an open metadata transaction (KIP-868).</summary>
internal sealed class ImageTip(MetadataImage image, MetadataImage? beforeTransaction = null)
{
    private MetadataImage image = image;
    private TopicsBuilder? topics;

    /// <summary>Gets the image after all records so far, those of an open transaction included.</summary>
    internal MetadataImage Image
    {
        get
        {
            if (topics is null)
                return image;
            image = image with { Topics = topics.ToImage() };
            topics = null;
            return image;
        }
    }

    /// <summary>Gets the image from before the open transaction; null if none is open.</summary>
    internal MetadataImage? BeforeTransaction { get; private set; } = beforeTransaction;

    internal bool InTransaction => BeforeTransaction is not null;

    /// <summary>
    /// Returns a partition; null if it does not exist. Unlike <see cref="Image"/>, this does not build a new image after each record.
    /// </summary>
    internal PartitionRegistration? Partition(Uuid topicId, int number) =>
        topics is null ? image.Topics.Partition(topicId, number) : topics.Partition(topicId, number);

    internal void Replay(IMessage message)
    {
        switch (message)
        {
            case PartitionRecord r:
                (topics ??= new TopicsBuilder(image.Topics)).Replay(r);
                break;
            case PartitionChangeRecord r:
                (topics ??= new TopicsBuilder(image.Topics)).Replay(r);
                break;
            case BeginTransactionRecord:
                if (InTransaction)
                    throw new MetadataReplayException("BeginTransactionRecord inside of a metadata transaction");
                BeforeTransaction = Image;
                break;
            case EndTransactionRecord:
                if (!InTransaction)
                    throw new MetadataReplayException("EndTransactionRecord outside of a metadata transaction");
                BeforeTransaction = null;
                break;
            case AbortTransactionRecord:
                image = BeforeTransaction ?? throw new MetadataReplayException("AbortTransactionRecord outside of a metadata transaction");
                topics = null;
                BeforeTransaction = null;
                break;
            default:
                image = RecordReplay.Replay(Image, message);
                break;
        }
    }
}
