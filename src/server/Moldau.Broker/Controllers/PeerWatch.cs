using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Moldau.Broker.Peers;
using Moldau.Broker.Publishing;
using Moldau.Client;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Replication;
using Moldau.Runtime;

namespace Moldau.Broker.Controllers;

/// <summary>
/// Finds out whether the controllers are down or this broker is cut off, by asking the other brokers while its heartbeats fail
/// (docs/design/replication.md#no-controller). Only availability depends on it: stale answers are prevented by
/// <see cref="LeadershipCheck"/>. Thread-safe.
/// </summary>
/// <param name="connect">Returns new connections to all registered brokers, with <see cref="AnswerTime"/> as their timeout.</param>
/// <param name="probe">Tells crashed brokers from unreachable ones.</param>
/// <param name="metadata">The published metadata.</param>
/// <param name="session">The session of this broker.</param>
/// <param name="nodeId">This node's <c>node.id</c>.</param>
/// <param name="scheduler">Measures the time.</param>
/// <param name="logger">The log.</param>
internal sealed class PeerWatch(
    Func<BrokerChannel> connect,
    CrashProbe probe,
    MetadataCache metadata,
    BrokerSession session,
    int nodeId,
    IScheduler scheduler,
    ILogger logger
) : BackgroundLoop(scheduler, "peer watch")
{
    /// <summary>The time that a broker has to answer. The first questions end before a session of the default length does.</summary>
    public static readonly TimeSpan AnswerTime = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan QuestionInterval = TimeSpan.FromMilliseconds(500);

    private readonly Lock gate = new();
    private readonly Dictionary<int, Task<Answer>> questions = [];
    private readonly Dictionary<int, Answer> answers = [];
    private Task<IReadOnlyList<UnreachedBroker>>? survey;

    // What follows from each broker that does not vouch for this one.
    private volatile ImmutableSortedDictionary<int, ReplicaCondition> doubts = ImmutableSortedDictionary<int, ReplicaCondition>.Empty;

    private enum Contact
    {
        ListsThisBroker,
        OmitsThisBroker,
        Crashed,
        Silent,
    }

    /// <summary>Raised when the doubts about partitions have changed.</summary>
    public event Action? Changed;

    /// <summary>Gets the connections to the other brokers, over which the ISR is also asked to confirm a leader.</summary>
    public BrokerChannel Brokers { get; } = connect();

    /// <summary>Gets whether <see cref="DoubtsAbout"/> may find doubts about some partition.</summary>
    public bool HasDoubts => !doubts.IsEmpty;

    /// <summary>Gets whether no other broker vouches for this one, although some may be running.</summary>
    public bool IsCutOff =>
        session.IsInterrupted
        && doubts is var known
        && known.ContainsValue(ReplicaCondition.Doubtful)
        && Peers.All(peer => known.ContainsKey(peer.Id));

    private IEnumerable<BrokerRegistration> Peers => metadata.Image.Cluster.Brokers.Values.Where(broker => broker.Id != nodeId);

    /// <summary>Returns whether the metadata of a partition are doubtful or unconfirmed, by the answers of its electable replicas.</summary>
    public ReplicaCondition DoubtsAbout(PartitionRegistration partition)
    {
        ImmutableSortedDictionary<int, ReplicaCondition> known = doubts;
        ReplicaCondition found = ReplicaCondition.None;
        if (known.IsEmpty || !session.IsInterrupted)
            return found;
        foreach ((int peer, ReplicaCondition doubt) in known)
        {
            if (partition.Isr.Contains(peer) || partition.Elr.Contains(peer))
                found |= doubt;
        }

        return found;
    }

    /// <summary>Asks all unfenced brokers, and returns those that do not answer. Concurrent calls share the questions.</summary>
    public Task<IReadOnlyList<UnreachedBroker>> FindUnreachedAsync()
    {
        lock (gate)
            return survey is { IsCompleted: false } ? survey : survey = SurveyAsync();
    }

    /// <inheritdoc/>
    public override async Task StopAsync()
    {
        probe.Stop();
        await base.StopAsync();
        await Brokers.CloseAsync();
    }

    // No turn waits for an answer, so that a silent broker delays nothing that the others tell.
    protected override Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        bool isInterrupted = session.IsInterrupted;
        if (isInterrupted)
        {
            foreach (BrokerRegistration peer in Peers)
                Continue(peer);
        }
        else
        {
            questions.Clear();
            answers.Clear();
        }

        Publish();
        TimeSpan pause = session.UntilInterrupted is var left && left > QuestionInterval ? left : QuestionInterval;
        return Task.FromResult(Peers.Any() ? NextTurn.Within(pause) : NextTurn.WhenWoken);
    }

    // Over new connections: an old one may lead to a machine that has lost power since, or outlive a firewall rule or a certificate.
    private async Task<IReadOnlyList<UnreachedBroker>> SurveyAsync()
    {
        BrokerChannel channel = connect();
        List<UnreachedBroker> unreached = [];
        foreach (
            var (peer, question) in Peers.Where(static peer => !peer.Fenced).Select(peer => (peer.Id, AskAsync(channel, peer))).ToList()
        )
        {
            if (await question is { Contact: Contact.Crashed or Contact.Silent } answer)
                unreached.Add(new UnreachedBroker(peer, answer.Reason));
        }

        await channel.CloseAsync();
        return unreached;
    }

    private void Continue(BrokerRegistration peer)
    {
        if (questions.TryGetValue(peer.Id, out Task<Answer>? question))
        {
            if (!question.IsCompleted)
                return;
            answers[peer.Id] = question.GetAwaiter().GetResult();
        }

        questions[peer.Id] = AskAsync(Brokers, peer);
    }

    private void Publish()
    {
        ImmutableSortedDictionary<int, ReplicaCondition> before = doubts,
            next = before.Clear();
        foreach ((int peer, Answer answer) in answers)
        {
            ReplicaCondition doubt = answer.Contact switch
            {
                Contact.ListsThisBroker => ReplicaCondition.None,
                Contact.OmitsThisBroker => ReplicaCondition.Doubtful,
                // Until the session ends, the silence may be that of a controller whose successor is being elected.
                _ when !session.HasEnded => ReplicaCondition.None,
                // The silence of a broker that was down before is no sign that this one is cut off.
                Contact.Silent when metadata.Image.Cluster.Broker(peer) is { Fenced: false } => ReplicaCondition.Doubtful,
                _ => ReplicaCondition.Unconfirmed,
            };
            if (doubt != ReplicaCondition.None)
                next = next.Add(peer, doubt);
            if (doubt == ReplicaCondition.Doubtful && before.GetValueOrDefault(peer) != doubt)
                logger.BrokerMayBeReplaced(peer, answer.Reason);
        }

        if (next.SequenceEqual(before))
            return;
        doubts = next;
        if (before.ContainsValue(ReplicaCondition.Doubtful) && !next.ContainsValue(ReplicaCondition.Doubtful))
            logger.BrokerInTouch();
        Changed?.Invoke();
    }

    // Metadata without topics needs no permission, and Apache Kafka answers it too. It lists the brokers that are not fenced.
    private async Task<Answer> AskAsync(BrokerChannel channel, BrokerRegistration peer)
    {
        try
        {
            MetadataResponse response = await channel.SendAsync(new BrokerId(peer.Id), new MetadataRequest { Topics = [] });
            return response.Brokers.Any(broker => broker.NodeId == nodeId)
                ? new Answer(Contact.ListsThisBroker, "")
                : new Answer(Contact.OmitsThisBroker, "it lists this broker as fenced");
        }
        catch (KafkaException failure)
        {
            // A firewall between the nodes may refuse connections too, but leaves the listeners of clients open.
            bool hasCrashed = ConnectionRefusal.IsCauseOf(failure) && await probe.AreAllRefusedAsync(peer);
            return new Answer(hasCrashed ? Contact.Crashed : Contact.Silent, failure.Message);
        }
    }

    private readonly record struct Answer(Contact Contact, string Reason);
}
