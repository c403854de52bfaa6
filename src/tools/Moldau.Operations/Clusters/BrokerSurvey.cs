using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Client.Connections;
using Moldau.Insight;
using Moldau.Operations.Integrity;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Operations.Clusters;

/// <summary>Represents why a broker that counts as alive has not described its log directories.</summary>
/// <param name="Error">The failure.</param>
/// <param name="IsReached">Whether the broker has answered at its advertised address before.</param>
internal sealed record BrokerFailure(KafkaException Error, bool IsReached)
{
    /// <summary>Gets whether something has answered and refused, so that waiting does not help.</summary>
    public bool IsRefusal => !Error.IsRetriable && Error.Code != ErrorCode.BrokerNotAvailable;
}

/// <summary>Represents the answers of all brokers that count as alive to the question for their log directories.</summary>
/// <param name="Directories">The log directories of those that have answered.</param>
/// <param name="Failures">The failures of the others.</param>
internal sealed record BrokerSurvey(
    IReadOnlyDictionary<int, IReadOnlyList<LogDirDescription>> Directories,
    IReadOnlyDictionary<int, BrokerFailure> Failures
)
{
    /// <summary>Gets the damage of the brokers that report it.</summary>
    public IReadOnlyList<BrokerDamage> Damage { get; init; } = [];

    /// <summary>Gets the cluster-wide settings of the brokers that report them.</summary>
    public IReadOnlyDictionary<int, SettingsReport> Settings { get; init; } = new Dictionary<int, SettingsReport>();

    /// <summary>Gets the delays of the brokers that report them.</summary>
    public IReadOnlyDictionary<int, IReadOnlyList<DelayReport>> Delays { get; init; } = new Dictionary<int, IReadOnlyList<DelayReport>>();

    /// <summary>Gets what the brokers that report it know about all partitions.</summary>
    public IReadOnlyDictionary<int, SurveyReport> Reports { get; init; } = new Dictionary<int, SurveyReport>();

    /// <summary>Gets the number of topics that the user may not describe; null if no broker reports it.</summary>
    public int? HiddenTopics => Reports.Values.Max(static each => (int?)each.HiddenTopics);

    /// <summary>Gets the messages of the failures that are refusals.</summary>
    public IReadOnlyDictionary<int, string> Refusals =>
        Failures.Where(static each => each.Value.IsRefusal).ToDictionary(static each => each.Key, static each => each.Value.Error.Message);

    /// <summary>Returns this survey if a broker has answered, or none has refused.</summary>
    /// <exception cref="KafkaException">All brokers that answer refuse the caller.</exception>
    public BrokerSurvey UnlessRefused() => Directories.Count == 0 && Refusals.Count > 0 ? throw Failures[Refusals.Keys.Min()].Error : this;

    /// <summary>Asks all brokers at the same time, because each one that hangs takes until the timeout.</summary>
    public static Task<BrokerSurvey> ReadAsync(IClusterAccess session, ClusterDescription cluster) =>
        ReadAsync(cluster, broker => AskAsync(session, cluster.ClusterId, broker));

    /// <inheritdoc cref="ReadAsync(IClusterAccess, ClusterDescription)"/>
    internal static async Task<BrokerSurvey> ReadAsync(ClusterDescription cluster, Func<BrokerEndpoint, Task<Answer>> ask)
    {
        Answer[] answers = await Task.WhenAll(cluster.Brokers.Select(ask));
        return new BrokerSurvey(
            answers.Where(static each => each.Found is not null).ToDictionary(static each => each.Broker, static each => each.Found!),
            answers.Where(static each => each.Failure is not null).ToDictionary(static each => each.Broker, static each => each.Failure!)
        )
        {
            Damage = [.. answers.SelectMany(static each => BrokerDamage.Of(each.Broker, each.Integrity))],
            Delays = answers
                .Where(static each => each.Delays is not null)
                .ToDictionary(static each => each.Broker, static each => each.Delays!),
            Reports = answers
                .Where(static each => each.Survey is not null)
                .ToDictionary(static each => each.Broker, static each => each.Survey!),
            Settings = answers
                .Where(static each => each.Settings is not null)
                .ToDictionary(static each => each.Broker, static each => each.Settings!),
        };
    }

    // One attempt to connect: an address at which nothing listens must not take the whole timeout.
    private static async Task<Answer> AskAsync(IClusterAccess session, string clusterId, BrokerEndpoint broker)
    {
        bool isReached = false;
        try
        {
            KafkaConnection connection = await session.Client.Cluster.BrokerAsync(broker.Id, LinkPurpose.Disks, session.Cancellation);
            DescribeClusterResponse found = await connection.SendAsync(
                InsightTag.Ask(InsightParts.Integrity | InsightParts.Settings | InsightParts.Survey),
                cancellation: session.Cancellation
            );
            NodeReport? report = InsightTag.ReportOf(found);
            if (StrangerIn(found, report, clusterId, broker.Id) is { } stranger)
                throw new KafkaException(ErrorCode.InconsistentClusterId, $"{stranger} answers at {broker.Host}:{broker.Port}");
            isReached = true;
            return new Answer(broker.Id, await session.Admin.Cluster.DescribeLogDirsAsync(broker.Id, session.Cancellation), null)
            {
                Integrity = report?.Integrity,
                Settings = report?.Settings,
                Delays = report?.Delays,
                Survey = report?.Survey,
            };
        }
        catch (KafkaException e)
        {
            return new Answer(broker.Id, null, new BrokerFailure(e, isReached));
        }
    }

    // Brokers of Apache Kafka tell only their cluster.
    private static string? StrangerIn(DescribeClusterResponse found, NodeReport? report, string clusterId, int broker) =>
        found.ErrorCode != 0 ? null
        : found.ClusterId != clusterId ? "a broker of another cluster"
        : report is not null && report.Node != broker ? $"broker {report.Node}"
        : null;

    /// <summary>Represents the log directories of a broker, or its failure.</summary>
    internal sealed record Answer(int Broker, IReadOnlyList<LogDirDescription>? Found, BrokerFailure? Failure)
    {
        /// <summary>Gets its damage; null if it has not reported any.</summary>
        public IntegrityReport? Integrity { get; init; }

        /// <summary>Gets its cluster-wide settings; null if it does not report them.</summary>
        public SettingsReport? Settings { get; init; }

        /// <summary>Gets what it knows about all partitions; null if it does not report that.</summary>
        public SurveyReport? Survey { get; init; }

        /// <summary>Gets its delays; null if it does not report them.</summary>
        public IReadOnlyList<DelayReport>? Delays { get; init; }
    }
}
