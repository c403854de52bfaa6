using Moldau.Client.Clusters;
using Moldau.Client.Groups;
using Moldau.Runtime;

namespace Moldau.Client.Consuming;

/// <summary>
/// Represents the topics that a consumer reads as a member of its group, by their names or by a regular expression. Used by the consumer's
/// caller only.
/// </summary>
/// <param name="cluster">The cluster.</param>
/// <param name="options">The options of the consumer.</param>
/// <param name="assigned">The partitions of the consumer.</param>
/// <param name="group">The membership; null without a group.</param>
/// <param name="metadata">Keeps the metadata of the topics up to date.</param>
/// <param name="work">Wakes a poll when the topics of an expression have changed.</param>
internal sealed class ConsumerSubscription(
    Cluster cluster,
    ConsumerOptions options,
    ConsumerAssignment assigned,
    GroupSubscription? group,
    ConsumerMetadata metadata,
    Signal work
)
{
    private TopicPattern? pattern;
    private IRebalanceListener? patternListener;

    /// <summary>Gets whether the consumer is subscribed, and not reading assigned partitions.</summary>
    public bool IsActive { get; private set; }

    /// <summary>Subscribes to topics.</summary>
    /// <exception cref="InvalidOperationException">The consumer cannot subscribe.</exception>
    public void Begin(Subscription wanted, IRebalanceListener? listener)
    {
        Check();
        IsActive = true;
        pattern = null;
        Change(wanted, listener);
    }

    /// <summary>Subscribes to the topics that match a regular expression.</summary>
    /// <exception cref="InvalidOperationException">The consumer cannot subscribe.</exception>
    /// <exception cref="ArgumentException">The expression is invalid.</exception>
    public void BeginPattern(string expression, IRebalanceListener? listener)
    {
        if (options.GroupProtocol == GroupProtocol.Consumer)
        {
            Begin(new Subscription(new HashSet<string>(), expression), listener);
            group!.Start.SubscribePattern();
            return;
        }

        var found = new TopicPattern(cluster, expression, work);
        Check();
        IsActive = true;
        (pattern, patternListener) = (found, listener);
        group!.Start.SubscribePattern();
    }

    /// <summary>Applies a change of the topics that match the expression.</summary>
    /// <exception cref="KafkaException">The topics cannot be listed.</exception>
    public void Update()
    {
        if (pattern?.TakeChange() is { } topics)
            Change(new Subscription(topics), patternListener);
    }

    /// <summary>Notes that the consumer has unsubscribed.</summary>
    public void End()
    {
        IsActive = false;
        pattern = null;
    }

    private void Change(Subscription wanted, IRebalanceListener? listener)
    {
        group!.Subscribe(wanted, listener);
        metadata.KeepTopics(wanted.Topics.Concat(assigned.Names.Select(static partition => partition.Topic)));
    }

    private void Check()
    {
        if (group is null)
            throw new InvalidOperationException("Subscribe requires a group: set ConsumerOptions.GroupId, or call Assign");
        if (options.GroupProtocol == GroupProtocol.Classic && options.HeartbeatInterval >= options.SessionTimeout)
            throw new InvalidOperationException(
                "HeartbeatInterval (heartbeat.interval.ms) must be shorter than SessionTimeout (session.timeout.ms)"
            );
        if (!IsActive && assigned.All.Count > 0)
            throw new InvalidOperationException("partitions are assigned with Assign: call UnsubscribeAsync before Subscribe");
    }
}
