using System.Text.Json.Nodes;
using Moldau.Protocol;

namespace Moldau.Declarative.Planning;

/// <summary>
/// Represents the changes that make a cluster match its files, in order. It keeps no state between runs: after an interruption, the next
/// plan has what is left.
/// </summary>
internal sealed class ResourcePlan(string clusterId, IReadOnlyList<PlanStep> steps, IReadOnlyList<string> drift)
{
    public string ClusterId => clusterId;

    /// <summary>Gets the differences from the files that the changes leave.</summary>
    public IReadOnlyList<string> Drift => drift;

    public IReadOnlyList<ResourceChange> Changes { get; } = [.. steps.SelectMany(static step => step.Changes)];

    /// <summary>Gets the requests of the steps, as far as commands have checks for them.</summary>
    public IEnumerable<PlannedRequest> Requests => steps.Select(static step => step.Request).OfType<PlannedRequest>();

    /// <summary>Gets the consequences that need consent, each with its resource.</summary>
    public IReadOnlyList<string> Risks => [.. Changes.SelectMany(static change => change.Risks.Select(risk => $"{change}: {risk}"))];

    /// <summary>
    /// Gets the code with which a script consents to this plan on this cluster; null if it needs no consent, or can have no code.
    /// </summary>
    public string? Consent => Risks.Count > 0 && WhyNoCode is null ? Code : null;

    /// <summary>Gets why no code can stand for this plan; null if one can.</summary>
    public string? WhyNoCode =>
        Changes.FirstOrDefault(static change => change is { Id: null, Risks.Count: > 0 }) is { } unknown
            ? $"the brokers report no id for the {unknown}, so a code would also delete a later one"
            : null;

    /// <summary>
    /// Gets the <see cref="ConsentCode"/> of the cluster id and all changes. The harmless ones count, because they may be what limits the others.
    /// </summary>
    public string Code
    {
        get
        {
            // Brokers list resources and configs in different orders.
            IEnumerable<string> changes =
                from change in Changes
                let ordered = change with
                {
                    Fields = [.. change.Fields.OrderBy(static each => each.Key, StringComparer.Ordinal)],
                    Risks = [],
                }
                select $"{change.Id} {ToJson(ordered).ToJsonString()} {change.Risks.Count}";
            return ConsentCode.Of(changes.Order(StringComparer.Ordinal).Prepend(clusterId));
        }
    }

    /// <summary>Gets the number of changes that are known to have been made.</summary>
    public int Applied { get; private set; }

    /// <summary>Makes the changes, up to the first that fails.</summary>
    public async Task ApplyAsync()
    {
        foreach (PlanStep step in steps)
        {
            await step.Run();
            Applied += step.Changes.Count;
        }
    }

    /// <summary>Returns the plan for people.</summary>
    public IEnumerable<string> Lines()
    {
        foreach (ResourceChange change in Changes)
        {
            yield return $"{"+~-"[(int)change.Action]} {change}";
            foreach ((string key, string? before, string? after) in change.Fields)
                yield return change.Action == ChangeAction.Create
                    ? $"    {key}: {after}"
                    : $"    {key}: {before ?? "(not set)"} -> {after ?? "(not set)"}";
            foreach (string risk in change.Risks)
                yield return $"    ! {risk}";
        }

        foreach (string difference in drift)
            yield return $"? {difference}";
        if (Risks.Count > 0)
            yield return $"Consent: {Consent ?? $"no code, because {WhyNoCode}"}";
        yield return Changes.Count == 0
            ? "No changes."
            : $"Plan: {Count(ChangeAction.Create)} to create, {Count(ChangeAction.Update)} to update, "
                + $"{Count(ChangeAction.Delete)} to delete.";
    }

    /// <summary>Returns the plan for scripts.</summary>
    public JsonObject ToJson() =>
        new()
        {
            ["clusterId"] = clusterId,
            ["changes"] = new JsonArray([.. Changes.Select(ToJson)]),
            ["drift"] = new JsonArray([.. drift.Select(static each => JsonValue.Create(each))]),
            ["needsConsent"] = Risks.Count > 0,
            ["consent"] = Consent,
            ["applied"] = Applied,
        };

    private static JsonObject ToJson(ResourceChange change) =>
        new()
        {
            ["action"] = change.Action.ToString().ToLowerInvariant(),
            ["kind"] = change.Kind,
            ["name"] = change.Name,
            ["fields"] = new JsonArray([
                .. change.Fields.Select(static each => new JsonObject
                {
                    ["key"] = each.Key,
                    ["before"] = each.Before,
                    ["after"] = each.After,
                }),
            ]),
            ["risks"] = new JsonArray([.. change.Risks.Select(static risk => JsonValue.Create(risk))]),
        };

    private int Count(ChangeAction action) => Changes.Count(change => change.Action == action);
}
