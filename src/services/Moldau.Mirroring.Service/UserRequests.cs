using Moldau.Broker.Configuration;
using Moldau.Client.Admin;
using Moldau.Insight;
using Moldau.Metadata.Image;
using Moldau.Mirroring.Service.Coordinating;
using Moldau.Mirroring.Service.Sources;
using Moldau.Protocol;
using Moldau.Security;
using Moldau.Storage;

namespace Moldau.Mirroring.Service;

/// <summary>Authorizes one request of a user, and answers it on the coordinator. Other brokers name the coordinator.</summary>
/// <param name="host">The broker.</param>
/// <param name="current">Returns the coordinator; null while this node is not it.</param>
/// <param name="caller">The user.</param>
/// <param name="request">The request.</param>
internal sealed class UserRequests(MirrorHost host, Func<MirrorCoordinator?> current, Access caller, MirrorRequest request)
{
    private string Name => request.Name ?? throw MirrorException.Invalid("the request names no mirror");

    /// <summary>Returns a coordinator that can answer.</summary>
    /// <exception cref="MirrorException">There is none here at the moment.</exception>
    public static MirrorCoordinator Loaded(MirrorCoordinator? coordinator)
    {
        (
            coordinator ?? throw new MirrorException(ErrorCode.NotCoordinator, $"this broker does not lead {ServiceTopics.Mirrors}")
        ).CheckLoaded();
        return coordinator;
    }

    public async Task<MirrorAnswer> AnswerAsync(CancellationToken stopped)
    {
        // Whoever defines a mirror makes the brokers connect to an address, and use the secrets that their configuration allows.
        AclOperation needed = request.Verb is MirrorVerb.Status or MirrorVerb.Compare ? AclOperation.Describe : AclOperation.AlterConfigs;
        Access audited = caller with { AuditDetail = ("mirror", $"{request.Verb} {request.Name}") };
        if (!audited.AllowsOnCluster(needed))
            throw new MirrorException(
                ErrorCode.ClusterAuthorizationFailed,
                $"{caller.Principal} needs '{AclText.Of(needed)}' on the cluster"
            );
        if (request.Verb == MirrorVerb.Create)
            ThrowIfAnyRunsKafka(host.Image.Cluster);
        if (host.StatePartition is not { } stateLog)
            return await WithoutStateLogAsync(stopped);
        if (TopicSettings.ModeOf(host.Image, ServiceTopics.Mirrors) != WriteMode.Mirror)
            throw MirrorException.Invalid($"clients can write to the topic {ServiceTopics.Mirrors}, so it is not trusted; delete it");
        if (stateLog.Leader != host.NodeId)
            return stateLog.Leader >= 0
                ? new MirrorAnswer { Coordinator = stateLog.Leader }
                : throw new MirrorException(ErrorCode.CoordinatorNotAvailable, $"the topic {ServiceTopics.Mirrors} has no leader");
        return await AnswerAsync(Loaded(current()));
    }

    private static void ThrowIfAnyRunsKafka(ClusterImage cluster)
    {
        IEnumerable<int> ofKafka = cluster
            .Brokers.Values.Where(static each => !each.IsMoldau)
            .Select(static each => each.Id)
            .Concat(cluster.Controllers.Values.Where(static each => !each.IsMoldau).Select(static each => each.Id));
        if (ofKafka.ToArray() is [var id, ..])
            throw MirrorException.Invalid($"node {id} runs Apache Kafka, which has no mirrors; migrate it, or unregister it");
    }

    // Only a mirror creates the topic, or mirror topics whose state log was deleted.
    private async Task<MirrorAnswer> WithoutStateLogAsync(CancellationToken stopped)
    {
        if (host.TopicsIn(host.Image).Count == 0)
        {
            if (request.Verb != MirrorVerb.Create)
                return request is { Verb: MirrorVerb.Status, Name: null }
                    ? new MirrorAnswer { Mirrors = [] }
                    : throw MirrorException.NotFound(Name);
            (_, MirrorPreview preview) = await Definitions.PreviewAsync(host, new CoordinatorState(), caller, request, stopped);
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

    private async Task<MirrorAnswer> AnswerAsync(MirrorCoordinator coordinator)
    {
        CoordinatorState state = coordinator.StateLog.State;
        var view = new StatusView(host, coordinator);
        if (request.Verb is MirrorVerb.Create or MirrorVerb.Alter)
            return await DefineAsync(coordinator);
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
                return new MirrorAnswer { Plan = await new Orders(host, coordinator, mirror, order, caller, Report).RunAsync() };
            case { Verb: MirrorVerb.Compare, Comparison: { } part }:
                return caller.Allows(AclOperation.Read, ResourceType.Topic, part.Topic)
                    ? new MirrorAnswer { Comparison = await new PartitionComparison(host, coordinator, mirror, part).RunAsync() }
                    : throw new MirrorException(
                        ErrorCode.TopicAuthorizationFailed,
                        $"{caller.Principal} needs 'read' on the topic {part.Topic}"
                    );
            case { Verb: MirrorVerb.Delete, IsDryRun: true }:
                Definitions.Delete(host, state, Name);
                break;
            case { Verb: MirrorVerb.Delete }:
                await ChangeAsync(coordinator, "has deleted it", latest => Definitions.Delete(host, latest, Name));
                break;
            case { Verb: MirrorVerb.Pause or MirrorVerb.Resume }:
                bool pauses = request.Verb == MirrorVerb.Pause;
                await ChangeAsync(coordinator, pauses ? "has paused it" : "has resumed it", latest =>
                    [StateRecord.Of(Find(latest) with { IsPaused = pauses })]
                );
                await coordinator.UpkeepOf(mirror).SettleAsync();
                await view.DescribeAsync(mirror, wakes: true);
                break;
            default:
                throw MirrorException.Invalid("the request is incomplete");
        }

        return new MirrorAnswer();
    }

    private async Task<MirrorAnswer> DefineAsync(MirrorCoordinator coordinator)
    {
        CoordinatorState state = coordinator.StateLog.State;
        (Mirror mirror, MirrorPreview preview) = await Definitions.PreviewAsync(host, state, caller, request, coordinator.Stopping);
        if (!request.IsDryRun && mirror.Revision != state.Mirrors.GetValueOrDefault(mirror.Definition.Name)?.Revision)
        {
            string change =
                mirror.Revision == 1 ? $"has created it for the cluster {mirror.SourceClusterId}" : "has changed its definition";
            await ChangeAsync(coordinator, change, latest => Definitions.Put(latest, mirror));
            await new StatusView(host, coordinator).DescribeAsync(mirror, wakes: true);
        }

        return new MirrorAnswer { Preview = preview };
    }

    private Mirror Find(CoordinatorState state) => state.Mirrors.GetValueOrDefault(Name) ?? throw MirrorException.NotFound(Name);

    private async Task ChangeAsync(MirrorCoordinator coordinator, string what, Func<CoordinatorState, IEnumerable<StateRecord>> change)
    {
        await coordinator.StateLog.ChangeAsync(change, coordinator.Stopping);
        coordinator.Wake();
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
