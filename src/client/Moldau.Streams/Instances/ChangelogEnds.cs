using Moldau.Client;
using Moldau.Protocol;

namespace Moldau.Streams.Instances;

/// <summary>Compares the ends of changelogs with the committed ones, over the attempts of one start.</summary>
internal sealed class ChangelogEnds(InstanceContext context)
{
    // A former leader, or a new one, can report a high watermark that is too low for a while.
    private const int ShortLogAttempts = 60;

    private const int MissingTopicAttempts = 5;

    private int shortLogs;
    private int missingTopics;

    /// <exception cref="KafkaException">The changelog is too short, which may be temporary.</exception>
    /// <exception cref="TopologyException">It has lost records.</exception>
    public void Check(string store, TopicPartition changelog, long end, long committed)
    {
        if (end >= committed)
            return;
        string loss = $"the changelog {changelog} ends at offset {end}, but state was committed up to offset {committed}";

        // Also with Forget, which would otherwise restore the store only up to an end that is about to rise.
        if (++shortLogs < ShortLogAttempts)
            throw new KafkaException(ErrorCode.OffsetNotAvailable, loss);
        RefuseLoss(store, $"{loss}: it was deleted or has lost records");
    }

    /// <summary>Refuses a topic that is missing, unless the broker that was asked has not heard of it yet.</summary>
    /// <inheritdoc cref="Check" path="/exception"/>
    public void RefuseMissing(string name, string loss)
    {
        if (!context.Topology.Forgotten.Contains(name) && ++missingTopics < MissingTopicAttempts)
            throw new KafkaException(ErrorCode.OffsetNotAvailable, loss);
        RefuseLoss(name, loss);
    }

    /// <exception cref="TopologyException">The topology does not accept the loss.</exception>
    public void RefuseLoss(string name, string loss)
    {
        if (!context.Topology.Forgotten.Contains(name))
            throw new TopologyException(
                $"{loss}. The local state is kept. Reset the application (StreamsInstance.ResetAsync) to compute the state again, or call Forget(\"{name}\") to go on without what is lost"
            );
        context.Logger.LossAccepted(context.ApplicationId, loss, name);
    }
}
