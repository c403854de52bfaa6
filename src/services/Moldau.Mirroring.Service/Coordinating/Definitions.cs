using Moldau.Broker;
using Moldau.Mirroring.Service.Following;
using Moldau.Mirroring.Service.Sources;
using Moldau.Protocol;
using Moldau.Security;

namespace Moldau.Mirroring.Service.Coordinating;

/// <summary>Creates, changes, pauses and deletes mirrors.</summary>
internal static class Definitions
{
    /// <summary>Asks the source what a definition selects, and refuses a circle.</summary>
    /// <returns>The mirror as it would be recorded, and the preview.</returns>
    public static async Task<(Mirror Mirror, MirrorPreview Preview)> PreviewAsync(
        MirrorHost host,
        CoordinatorState state,
        Access caller,
        MirrorRequest request,
        CancellationToken cancellation
    )
    {
        MirrorDefinition definition = request.Definition ?? throw MirrorException.Invalid("the request has no definition");
        DefinitionRules.Check(definition);
        if (host.Image.Cluster.Brokers.Count is var brokers && definition.ReplicationFactor > brokers)
            throw MirrorException.Invalid($"the replication factor must be at most {brokers}, the number of brokers");
        if (definition.Acls && !caller.AllowsOnCluster(AclOperation.Alter))
            throw new MirrorException(
                ErrorCode.ClusterAuthorizationFailed,
                $"{caller.Principal} needs 'alter' on the cluster to copy ACLs"
            );
        Mirror mirror = Next(host, state, caller, definition, request.Verb == MirrorVerb.Create);
        TopicSurvey survey;
        List<string> warnings;
        try
        {
            await using var source = new SourceClient(host, mirror);
            survey = await TopicSurvey.TakeAsync(host, mirror, state, await source.GetAsync(cancellation), cancellation);
            warnings = await SourceProbe.RunAsync(await source.GetAsync(cancellation), definition, survey, cancellation);
        }
        catch (Exception failure) when (SourceClient.IsFailure(failure) && failure is not MirrorException)
        {
            throw MirrorException.Invalid($"broker {host.NodeId} cannot use the source {definition.From}: {failure.Message}");
        }

        if (survey.ClusterId == host.Node.ClusterId)
            throw MirrorException.Invalid(
                $"{definition.From} has the id of this cluster, {survey.ClusterId}; a cluster cannot mirror itself"
            );
        if (survey.Circular is [var first, ..])
            throw MirrorException.Invalid(
                $"the source copies {first} from this cluster, and mirrors in a circle are refused; leave such topics out, as in '!{first}'"
            );
        Access quiet = caller with { IsQuiet = true };
        string[] topics =
        [
            .. survey
                .Copied.Select(static each => each.Source.Name)
                .Where(each => quiet.Allows(AclOperation.Describe, ResourceType.Topic, each)),
        ];
        foreach (SurveyedTopic topic in survey.Copied)
            TopicConfigs.Of(topic.Source.Name, topic.Configs, definition, survey.NotCopied);
        // The caller becomes the owner, and has to learn which ACLs it lacks. The source's credentials show it these names anyway.
        var preview = new MirrorPreview(survey.ClusterId, topics, survey.NotCopied) { Warnings = warnings };
        return (mirror with { SourceClusterId = survey.ClusterId }, preview);
    }

    /// <summary>Returns the record of a previewed mirror, unless another change has come between.</summary>
    public static IEnumerable<StateRecord> Put(CoordinatorState state, Mirror mirror)
    {
        Mirror? known = state.Mirrors.GetValueOrDefault(mirror.Definition.Name);
        if ((known?.Id ?? mirror.Id) != mirror.Id || (known?.Revision ?? 0) != mirror.Revision - 1)
            throw MirrorException.Invalid($"the mirror '{mirror.Definition.Name}' was changed meanwhile; try again");
        return [StateRecord.Of(mirror with { IsPaused = known?.IsPaused ?? false, IsEnded = known?.IsEnded ?? false })];
    }

    /// <summary>Returns the records that delete a mirror.</summary>
    public static IEnumerable<StateRecord> Delete(MirrorHost host, CoordinatorState state, string name)
    {
        if (host.TopicsOf(name) is { Count: > 0 } left)
            throw MirrorException.Invalid(
                $"{left.Count} of the topics of '{name}' are still read-only. Keep them with 'moldau mirror promote' or 'failover', "
                    + "or pause the mirror and delete them"
            );
        return
        [
            StateRecord.WithoutMirror(name),
            StateRecord.Point(name, null),
            .. state.EndingsOf(name).Select(static each => StateRecord.Of(each.Key, null)),
            .. state.NotesOf(name).Select(note => StateRecord.Note(name, note, null)),
        ];
    }

    private static Mirror Next(MirrorHost host, CoordinatorState state, Access caller, MirrorDefinition definition, bool isNew)
    {
        string owner = caller.Principal.Text;
        if (!state.Mirrors.TryGetValue(definition.Name, out Mirror? known))
        {
            return !isNew ? throw MirrorException.NotFound(definition.Name)
                : state.Mirrors.Count >= Limits.Mirrors ? throw MirrorException.Invalid($"a cluster has at most {Limits.Mirrors} mirrors")
                : new Mirror(RandomIds.Next(host.Scheduler).ToString(), 1, definition, owner, "");
        }

        if (known.Owner == owner && DefinitionRules.TextOf(known.Definition) == DefinitionRules.TextOf(definition))
            return known;
        return isNew
                ? throw new MirrorException(
                    ErrorCode.DuplicateResource,
                    $"the mirror '{definition.Name}' exists; 'moldau mirror alter' changes it"
                )
            : known.IsEnded ? throw MirrorException.Invalid($"the mirror '{definition.Name}' has ended; delete it, and create another one")
            : known with { Revision = known.Revision + 1, Definition = definition, Owner = owner };
    }
}
