using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Declarative;
using Moldau.Declarative.Kinds;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.Mirroring;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Operations.Mirrors;

/// <summary>Manages mirrors in the files of <c>moldau apply</c>. It never promotes one, and never undoes a promotion.</summary>
internal sealed class MirrorKind : ResourceKind
{
    private const string Noun = "mirror";

    private readonly Declared<MirrorDocument> declared = new(Noun);

    /// <inheritdoc/>
    public override IReadOnlyList<string> Sections => ["mirrors"];

    /// <inheritdoc/>
    public override void Read(YamlFields document, ProblemList problems) =>
        declared.Read(document["mirrors"], problems, MirrorDocument.Read);

    /// <inheritdoc/>
    public override async Task PlanAsync(Planner planner)
    {
        if (declared.Count == 0 && !planner.Pruned.Reaches(Noun) && !planner.Pruned.Reaches("topic"))
            return;
        var admin = new MirrorAdmin(planner.Target.Client);
        Dictionary<string, MirrorStatus> existing = (
            await ListAsync(planner.Target, admin, planner.Pruned, declared.Count > 0)
        ).ToDictionary(static each => each.Definition.Name);
        foreach ((string name, MirrorStatus mirror) in existing)
        {
            foreach (TopicStatus topic in mirror.Topics)
                planner.MirrorTopics[topic.Name] = name;
            if (planner.Pruned.Includes(Noun, name) && !declared.Contains(name))
                PlanDeletion(mirror, admin, planner);
        }

        foreach ((string name, Place place, MirrorDocument wanted) in declared.All)
        {
            try
            {
                await PlanAsync(existing.GetValueOrDefault(name), wanted, place, admin, planner);
            }
            catch (MirrorException refusal) when (!refusal.IsRetriable)
            {
                planner.Problems.Add(place.Error(refusal.Message));
            }
        }
    }

    /// <inheritdoc/>
    protected override async Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document) =>
        AddMap(
            document,
            "mirrors",
            from mirror in scope.Reaches(Noun) ? await ListAsync(target, new MirrorAdmin(target.Client), scope, isDeclared: false) : []
            where scope.Includes(Noun, mirror.Definition.Name) && mirror.Definition.From.Length > 0
            select (mirror.Definition.Name, (JsonNode)MirrorDocument.Of(mirror).ToJson())
        );

    // A scope such as 'billing-*' also works for a user who may not see mirrors, and on a cluster that has none.
    private static async Task<IReadOnlyList<MirrorStatus>> ListAsync(ResourceTarget target, MirrorAdmin admin, Scope scope, bool isDeclared)
    {
        ErrorCode ledger = (await target.Admin.Topics.DescribeAsync([ServiceTopics.Mirrors], target.Cancellation))[0].Error;
        try
        {
            return ledger == ErrorCode.UnknownTopicOrPartition ? [] : await admin.ListAsync(target.Cancellation);
        }
        catch (KafkaException refusal)
            when (!refusal.IsRetriable && (ledger != ErrorCode.None || refusal.Code == ErrorCode.ClusterAuthorizationFailed))
        {
            return isDeclared || scope.Samples(Noun).Any(each => scope.IncludesByKind(Noun, each.Name))
                ? throw new ResourceException($"the mirrors cannot be read: {refusal.Message}")
                : [];
        }
    }

    private static void PlanDeletion(MirrorStatus mirror, MirrorAdmin admin, Planner planner)
    {
        string name = mirror.Definition.Name;
        planner.Check(
            () => admin.DeleteAsync(name, isDryRun: true, planner.Cancellation),
            refusal => new ResourceException($"the mirror '{name}' is not declared, and cannot be deleted: {refusal.Message}")
        );
        planner.Add(
            new ResourceChange(ChangeAction.Delete, Noun, name)
            {
                Id = mirror.Id,
                Risks = ["late writes to its source are no longer reported, and the next run prunes its topics unless they are declared"],
            },
            () => admin.DeleteAsync(name, isDryRun: false, planner.Cancellation)
        );
    }

    private static async Task PlanAsync(MirrorStatus? stored, MirrorDocument wanted, Place place, MirrorAdmin admin, Planner planner)
    {
        MirrorDefinition definition = wanted.Definition;
        foreach (string warning in wanted.Warnings)
            planner.Target.Warn($"{place}: {warning}");
        if (stored is not null && MirrorFacts.IsLost(stored))
            planner.Drift.Add($"mirror {definition.Name} has lost its definition; fail its topics over, or delete them");
        else if (stored is { IsEnded: true } && !wanted.IsEnded)
            planner.Target.Warn($"{place}: the mirror '{definition.Name}' has ended, and stays as it is. Declare its topics instead");
        if (stored is { IsEnded: false } && wanted.IsEnded)
            planner.Drift.Add($"mirror {definition.Name} has not ended; only 'moldau mirror promote' and 'failover' end it");
        if (wanted.IsEnded || stored is { IsEnded: true })
            return;
        List<FieldChange> fields = Compare(stored is null ? [] : MirrorDocument.Of(stored).ToJson(), wanted.ToJson());
        if (fields.Count == 0)
            return;
        bool redefines = fields.Exists(static each => each.Key != MirrorDocument.Paused);
        Task<MirrorPreview> DefineAsync(bool isDryRun) =>
            stored is null
                ? admin.CreateAsync(definition, isDryRun, planner.Cancellation)
                : admin.AlterAsync(definition, isDryRun, planner.Cancellation);
        if (redefines)
        {
            MirrorPreview preview = MirrorFacts.Permitted(await DefineAsync(isDryRun: true));
            foreach (string topic in preview.Topics)
                planner.MirrorTopics[topic] = definition.Name;
            foreach (string problem in MirrorFacts.LeftOut(preview.NotCopied.Where(static each => each.IsProblem)))
                planner.Target.Warn($"{place}: not copied: {problem}");
            foreach (string warning in preview.Warnings)
                planner.Target.Warn($"{place}: {warning}");
        }

        var change = new ResourceChange(stored is null ? ChangeAction.Create : ChangeAction.Update, Noun, definition.Name)
        {
            Id = stored?.Id ?? "",
            Fields = fields,
            Risks = stored is null ? [] : [.. MirrorFacts.RisksOf(stored.Definition, definition)],
        };
        planner.Add(change, async () =>
        {
            if (redefines)
                await DefineAsync(isDryRun: false);
            if (wanted.IsPaused != (stored?.IsPaused ?? false))
                await admin.SetPausedAsync(definition.Name, wanted.IsPaused, planner.Cancellation);
        });
    }

    private static List<FieldChange> Compare(JsonObject before, JsonObject after)
    {
        (OrderedDictionary<string, string> old, OrderedDictionary<string, string> wanted) = (Flatten(before), Flatten(after));
        return
        [
            .. from key in wanted.Keys.Union(old.Keys)
            where old.GetValueOrDefault(key) != wanted.GetValueOrDefault(key)
            select new FieldChange(key, old.GetValueOrDefault(key), wanted.GetValueOrDefault(key)),
        ];
    }

    private static OrderedDictionary<string, string> Flatten(JsonObject mirror) =>
        new(
            mirror.SelectMany(static field =>
                field.Value is JsonObject map
                    ? map.Select(each => KeyValuePair.Create($"{field.Key} {each.Key}", TextOf(each.Value!)))
                    : [KeyValuePair.Create(field.Key, TextOf(field.Value!))]
            )
        );

    private static string TextOf(JsonNode value) =>
        value switch
        {
            JsonArray list => $"[{string.Join(", ", list)}]",
            JsonObject reference => $"{{{reference.First().Key}: {reference.First().Value}}}",
            _ when value.ToString() is var text && text.Contains('\n') =>
                $"(certificates {Crc32C.Compute(Encoding.UTF8.GetBytes(text)):x8})",
            _ => value.ToString(),
        };
}
