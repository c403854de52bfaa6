using Moldau.Broker.Controllers;
using Moldau.Broker.Handlers;
using Moldau.Broker.Node.Monitoring;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Node.Parts;

/// <summary>Serves the APIs that read and change the metadata, and creates topics automatically.</summary>
internal sealed class TopicsPart(
    NodeContext node,
    StoragePart storage,
    QuorumPart quorum,
    NodeReporter reporter,
    ProblemSearch problems,
    UsageSurvey? usage,
    IntegrityPart integrity,
    BackupPart? backup
) : NodePart
{
    private readonly RecentlyFenced failed = new(node.Scheduler.Time);
    private readonly ConfigChangeOffsets configChanges = new();

    /// <summary>Gets the automatic creation of topics. Set by the start.</summary>
    public TopicAutoCreation AutoCreation { get; private set; } = null!;

    /// <summary>Gets the creation of topics for applications of Kafka Streams. Set by the start.</summary>
    public ApplicationTopicCreation ApplicationCreation { get; private set; } = null!;

    /// <summary>Gets what decides whether clients are sent to a leader.</summary>
    public LeaderDirections Leaders => new(node.Peers, node.Metadata.Successors, node.Options.NodeId, node.Scheduler.Time);

    public override IEnumerable<ApiHandler> Handlers =>
        [
            new MetadataHandler(node.Metadata, AutoCreation, storage.Identity.ClusterId, Leaders, node.Options.NodeId, failed),
            CreateDescribeCluster(storage.Identity.ClusterId),
            new DescribeTopicPartitionsHandler(node.Metadata, Leaders, () =>
                node.Options.Values.Get(TopicDefaultKeys.MaxRequestPartitionSizeLimit)
            ),
            new DescribeConfigsHandler(node.Metadata, node.DynamicConfig, configChanges, node.Logger, node.Options.NodeId),
            new ListConfigResourcesHandler(node.Metadata),
            .. ControllerHandlerList.ForClients(
                node.Controllers,
                new NodeConfigChanges(node.Options.NodeId, node.Logger, node.DynamicConfig, node.Metadata),
                new TopicPublication(node.Metadata, node.Scheduler),
                new TopicRestoreFilter(backup?.Returns)
            ),
        ];

    public override IEnumerable<IMetadataObserver> MetadataObservers => [failed, configChanges];

    public override Task StartAsync(CancellationToken cancellation)
    {
        AutoCreation = new TopicAutoCreation(
            node.Controller,
            node.Metadata,
            node.Options,
            new CreationFailures(node.Scheduler.Time, node.Logger),
            node.Scheduler
        )
        {
            Quotas = node.Quotas.Mutations,
            Events = node.Events,
        };
        ApplicationCreation = new ApplicationTopicCreation(
            node.Controller,
            node.Scheduler.Time,
            TimeSpan.FromMilliseconds(node.Options.Values.Get(ListenerKeys.RequestTimeoutMs))
        )
        {
            Events = node.Events,
        };
        return Task.CompletedTask;
    }

    private DescribeClusterHandler CreateDescribeCluster(string clusterId) =>
        new(
            node.Metadata,
            clusterId,
            () => quorum.Raft,
            new PrivateRpcTable(
                new NodeReportResponder(
                    clusterId,
                    reporter.Report,
                    new PartitionSurvey(node, storage.Partitions).Report,
                    integrity,
                    node.Scheduler
                )
                {
                    Peers = node.Peers,
                    FindStrays = new StraySearch(storage.Store, node.Scheduler).RunAsync,
                    FindProblems = problems.ReportAsync,
                    SurveyUsage = usage is null ? null : usage.Report,
                },
                backup is null
                    ? null
                    : new BackupResponder(clusterId, backup.Backup.Member, backup.Refills, backup.Returns.Chooser, node.Scheduler),
                node.Services
            )
        );
}
