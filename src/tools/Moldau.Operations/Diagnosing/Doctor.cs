using Moldau.Client;
using Moldau.Insight;
using Moldau.Operations.Connectors;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Diagnosing.Rules;
using Moldau.Operations.Formats;
using Moldau.Operations.Health;

namespace Moldau.Operations.Diagnosing;

/// <summary>
/// Finds out what is wrong with a cluster: observes it, and applies the rules to what it has seen
/// (docs/design/services.md#doctor-and-balancer).
/// </summary>
internal static class Doctor
{
    // Causes before their effects.
    private static readonly Func<Evidence, IEnumerable<Finding>>[] Rules =
    [
        BrokerRules.Apply,
        DamageRules.Apply,
        BackupRules.Apply,
        TierBacklogRules.Apply,
        TierRules.Apply,
        DifferenceRules.Apply,
        AgreementRules.Apply,
        DemotionRules.Apply,
        DiskRules.Apply,
        CapacityRules.Apply,
        StrayRules.Apply,
        ResourceRules.Apply,
        TokenRules.Apply,
        ThrottleRules.Apply,
        PartitionRules.Apply,
        NodeRules.Apply,
        WorkRules.Apply,
        ShareGroupRules.Apply,
        TimestampRules.Apply,
        CleanupRules.Apply,
        ObstacleRules.Apply,
        ErasureRules.Apply,
        IdleSettingRules.Apply,
        GivenSettingRules.Apply,
        CreationRules.Apply,
        PolicyRules.Apply,
        MirrorRules.Apply,
        SubscriptionRules.Apply,
        DuplicateConsumerRules.Apply,
        OffsetRules.Apply,
        RebalanceRules.Apply,
        LagRules.Apply,
        RetentionRules.Apply,
        SchemaRules.Apply,
        TableRules.Apply,
        ConnectorRules.Apply,
        TransactionRules.Apply,
        HotPartitionRules.Apply,
        KeyRules.Apply,
        RefusalRules.Apply,
        ErrorRules.Apply,
        FloodRules.Apply,
        ProducerRules.Apply,
        ZoneRules.Apply,
        BalanceRules.Apply,
        PlacementRules.Apply,
        SettingRules.Apply,
        TierMetadataRules.Apply,
    ];

    // ClusterStatus.Problems has the symptoms of what these find.
    private static readonly Func<Evidence, IEnumerable<Finding>>[] RulesOfHealth =
    [
        BrokerRules.Apply,
        DamageRules.Apply,
        DiskRules.Apply,
        PartitionRules.Apply,
    ];

    /// <summary>Returns the <see cref="Diagnosis.Urgent"/> findings that the reports of the brokers show. Watches nothing, and so is quick.</summary>
    /// <returns>The findings, and what could not be examined although the brokers report and have no problem.</returns>
    public static async Task<(IReadOnlyList<Finding> Urgent, IReadOnlyList<Gap> Gaps)> GlanceAsync(
        IClusterAccess cluster,
        ClusterStatus status
    )
    {
        Evidence evidence = await Examination.GlanceAsync(new Probe(cluster, status));
        IEnumerable<Finding> reported = evidence.Insight.Reports.SelectMany(static report => report.Problems ?? []).Select(FindingOf);
        IReadOnlyList<Finding> found = Diagnose(evidence).Urgent;
        return (
            [
                .. found,
                .. reported.ExceptBy(found.Select(static each => (each.Rule, each.Subject)), static each => (each.Rule, each.Subject)),
            ],
            evidence.Insight.IsAvailable && status.Problems.Count == 0 ? evidence.Gaps : []
        );
    }

    /// <summary>Examines a cluster. That takes some seconds, so that a page should show the result of an earlier examination.</summary>
    /// <exception cref="KafkaException">No broker answers.</exception>
    public static async Task<Diagnosis> ExamineAsync(IClusterAccess cluster, DoctorOptions? options = null) =>
        Diagnose(await ObserveAsync(cluster, options ?? new DoctorOptions()));

    /// <summary>Collects what the rules need. Changes nothing in the cluster.</summary>
    /// <exception cref="KafkaException">No broker answers.</exception>
    public static async Task<Evidence> ObserveAsync(IClusterAccess cluster, DoctorOptions options)
    {
        Probe probe = await Probe.OpenAsync(cluster, options);
        Evidence evidence = await Examination.RunAsync(probe, options);
        return evidence with
        {
            Samples = await RecordSampler.ReadAsync(
                probe,
                evidence,
                HotPartitionRules.ToSample(evidence).Union(ProducerRules.ToSample(evidence)),
                KeyRules.ToSample(evidence)
            ),
            MissingTopics = await Examination.FindMissingAsync(probe, SubscriptionRules.ToLookUp(evidence)),
            Gaps = probe.Gaps,
        };
    }

    /// <summary>Applies the rules. Pure: the same evidence gives the same diagnosis.</summary>
    public static Diagnosis Diagnose(Evidence evidence) => Apply(MirrorTopicRules.WithoutCopiedGroups(evidence));

    private static Diagnosis Apply(Evidence evidence)
    {
        (Finding Finding, bool IsOfHealth)[] all =
        [
            .. from rules in Rules
            from finding in rules(evidence)
            where !MirrorTopicRules.IsOfSource(evidence, finding)
            orderby finding.Severity descending, finding.Subject.Kind == SubjectKind.Topic && TopicOrder.IsInternal(finding.Subject.Name)
            select (finding, RulesOfHealth.Contains(rules)),
        ];
        return new([.. all.Select(static each => each.Finding)], evidence.Gaps)
        {
            Backup = BackupStatus.Of(evidence.Insight.Reports),
            Urgent = [.. from each in all where !each.IsOfHealth && IsUrgent(each.Finding) select each.Finding],
        };
    }

    /// <summary>Returns the findings about connectors, which need no observation of the cluster.</summary>
    public static IReadOnlyList<Finding> Examine(ClusterStatus status, ConnectApi connect, ConnectorStatus[] connectors) =>
        [.. ConnectorRules.Apply(new Evidence(status, new DoctorOptions { Connect = connect }) { Connectors = connectors })];

    // An examination finds these by itself, with their details, and also on Apache Kafka.
    private static Finding FindingOf(KnownProblem problem)
    {
        SubjectKind kind = problem.Rule switch
        {
            KnownProblem.GroupRetention => SubjectKind.Group,
            KnownProblem.BrokerAddress or KnownProblem.StoreMissing => SubjectKind.Broker,
            _ => SubjectKind.Topic,
        };
        return new Finding(problem.Rule, Severity.Critical, new Subject(kind, problem.Subject), problem.Text, []);
    }

    // An object store that refuses requests becomes critical only with time, and should be repaired before.
    private static bool IsUrgent(Finding finding) =>
        finding
            is { Severity: Severity.Critical }
                or { Severity: Severity.Warning, Rule: RuleNames.BackupFailing or RuleNames.TierBehind or RuleNames.TierFailing };
}
