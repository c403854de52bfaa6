using Moldau.Broker.Configuration;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Metadata.Features;
using Moldau.Metadata.Image;
using Moldau.Mirroring.Hosting.Sources;
using Moldau.Mirroring.Hosting.Stewarding;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Storage;

namespace Moldau.Mirroring.Hosting;

/// <summary>Authorizes one request of a user, and answers it on the steward. Other brokers name the steward.</summary>
/// <param name="host">The broker.</param>
/// <param name="current">Returns the steward; null while this node is not it.</param>
/// <param name="caller">The user.</param>
/// <param name="request">The request.</param>
internal sealed class UserRequests(MirrorHost host, Func<Steward?> current, Access caller, MirrorRequest request)
{
    private string Name => request.Name ?? throw MirrorException.Invalid("the request names no mirror");

    /// <summary>Returns a steward that can answer.</summary>
    /// <exception cref="MirrorException">There is none here at the moment.</exception>
    public static Steward Loaded(Steward? steward)
    {
        (
            steward ?? throw new MirrorException(ErrorCode.NotCoordinator, $"this broker does not lead {ServiceTopics.Mirrors}")
        ).CheckLoaded();
        return steward;
    }

    public async Task<MirrorAnswer> AnswerAsync(CancellationToken stopped)
    {
        // Whoever defines a mirror makes the brokers connect to an address, and use the secrets that their configuration allows.
        bool changes = request.Verb is not (MirrorVerb.Status or MirrorVerb.Compare);
        Access audited = caller with { AuditDetail = ("mirror", $"{request.Verb} {request.Name}") };
        if (!audited.AllowsOnCluster(changes ? AclOperation.AlterConfigs : AclOperation.Describe))
            throw new MirrorException(
                ErrorCode.ClusterAuthorizationFailed,
                $"{caller.Principal} needs '{(changes ? "alter-configs" : "describe")}' on the cluster"
            );
        if (request.Verb == MirrorVerb.Create)
            CheckReleases(host.Image.Cluster);
        if (host.LedgerPartition is not { } ledger)
            return await WithoutLedgerAsync(stopped);
        if (TopicSettings.ModeOf(host.Image, ServiceTopics.Mirrors) != WriteMode.Mirror)
            throw MirrorException.Invalid($"clients can write to the topic {ServiceTopics.Mirrors}, so it is not trusted; delete it");
        if (ledger.Leader != host.NodeId)
            return ledger.Leader >= 0
                ? new MirrorAnswer { Steward = ledger.Leader }
                : throw new MirrorException(ErrorCode.CoordinatorNotAvailable, $"the topic {ServiceTopics.Mirrors} has no leader");
        return await AnswerAsync(Loaded(current()));
    }

    private static void CheckReleases(ClusterImage cluster)
    {
        var nodes = cluster
            .Brokers.Values.Select(static each => (each.Id, each.SupportedFeatures))
            .Concat(cluster.Controllers.Values.Select(static each => (each.Id, each.SupportedFeatures)));
        foreach ((int id, IReadOnlyDictionary<string, LevelRange> features) in nodes)
        {
            if (!features.TryGetValue(FeatureCatalog.MoldauVersion, out LevelRange levels) || levels.Max < FeatureCatalog.MoldauWithMirrors)
                throw MirrorException.Invalid($"node {id} runs Apache Kafka or a release without mirrors; upgrade it, or unregister it");
        }
    }

    // Only a mirror creates the topic, or mirror topics whose ledger was deleted.
    private async Task<MirrorAnswer> WithoutLedgerAsync(CancellationToken stopped)
    {
        if (host.TopicsIn(host.Image).Count == 0)
        {
            if (request.Verb != MirrorVerb.Create)
                return request is { Verb: MirrorVerb.Status, Name: null }
                    ? new MirrorAnswer { Mirrors = [] }
                    : throw MirrorException.NotFound(Name);
            (_, MirrorPreview preview) = await Definitions.PreviewAsync(host, new LedgerState(), caller, request, stopped);
            if (request.IsDryRun)
                return new MirrorAnswer { Preview = preview };
        }

        TopicCreation created = (await ServiceTopics.CreateAsync(host.Here.Admin, [ServiceTopics.Mirrors], stopped))[0];
        throw created.Error is ErrorCode.None or ErrorCode.TopicAlreadyExists
            ? new MirrorException(ErrorCode.CoordinatorLoadInProgress, $"the topic {ServiceTopics.Mirrors} is being created")
            : new MirrorException(
                created.Error,
                $"the topic {ServiceTopics.Mirrors} cannot be created: {created.Message ?? created.Error.KafkaName()}"
            );
    }

    private async Task<MirrorAnswer> AnswerAsync(Steward steward)
    {
        LedgerState state = steward.Ledger.State;
        var view = new StatusView(host, steward);
        if (request.Verb is MirrorVerb.Create or MirrorVerb.Alter)
            return await DefineAsync(steward);
        if (request.Verb == MirrorVerb.Status)
        {
            List<MirrorStatus> all = [];
            foreach (Mirror each in request.Name is null ? state.Mirrors.Values : [Find(state)])
                all.Add(StatusView.ShownTo(caller, await view.DescribeAsync(each)));
            return new MirrorAnswer { Mirrors = all };
        }

        Mirror mirror = Find(state);
        switch (request)
        {
            case { Verb: MirrorVerb.Order, Order: { } order }:
                return new MirrorAnswer { Plan = await new Orders(host, steward, mirror, order, caller, Report).RunAsync() };
            case { Verb: MirrorVerb.Compare, Comparison: { } part }:
                return caller.Allows(AclOperation.Read, ResourceType.Topic, part.Topic)
                    ? new MirrorAnswer { Comparison = await new PartitionComparison(host, steward, mirror, part).RunAsync() }
                    : throw new MirrorException(
                        ErrorCode.TopicAuthorizationFailed,
                        $"{caller.Principal} needs 'read' on the topic {part.Topic}"
                    );
            case { Verb: MirrorVerb.Delete, IsDryRun: true }:
                Definitions.Delete(host, state, Name);
                break;
            case { Verb: MirrorVerb.Delete }:
                await ChangeAsync(steward, "has deleted it", latest => Definitions.Delete(host, latest, Name));
                break;
            case { Verb: MirrorVerb.Pause or MirrorVerb.Resume }:
                bool pauses = request.Verb == MirrorVerb.Pause;
                await ChangeAsync(steward, pauses ? "has paused it" : "has resumed it", latest =>
                    [LedgerRecord.Of(Find(latest) with { IsPaused = pauses })]
                );
                await steward.UpkeepOf(mirror).SettleAsync();
                await view.DescribeAsync(mirror, wakes: true);
                break;
            default:
                throw MirrorException.Invalid("the request is incomplete");
        }

        return new MirrorAnswer();
    }

    private async Task<MirrorAnswer> DefineAsync(Steward steward)
    {
        LedgerState state = steward.Ledger.State;
        (Mirror mirror, MirrorPreview preview) = await Definitions.PreviewAsync(host, state, caller, request, steward.Stopping);
        if (!request.IsDryRun && mirror.Revision != state.Mirrors.GetValueOrDefault(mirror.Definition.Name)?.Revision)
        {
            string change =
                mirror.Revision == 1 ? $"has created it for the cluster {mirror.SourceClusterId}" : "has changed its definition";
            await ChangeAsync(steward, change, latest => Definitions.Put(latest, mirror));
            await new StatusView(host, steward).DescribeAsync(mirror, wakes: true);
        }

        return new MirrorAnswer { Preview = preview };
    }

    private Mirror Find(LedgerState state) => state.Mirrors.GetValueOrDefault(Name) ?? throw MirrorException.NotFound(Name);

    private async Task ChangeAsync(Steward steward, string what, Func<LedgerState, IEnumerable<LedgerRecord>> change)
    {
        await steward.Ledger.ChangeAsync(change, steward.Stopping);
        steward.Wake();
        Report(what);
    }

    private void Report(string change) =>
        host.Report(
            EventCatalog
                .MirrorChanged.Of(Name)
                .With(EventField.Client, caller.ClientId)
                .With(EventField.User, caller.Principal.Name)
                .With(EventField.Address, caller.Host)
                .With(EventField.Change, change)
        );
}
