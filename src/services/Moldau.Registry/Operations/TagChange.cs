using System.Text.Json;
using System.Text.Json.Nodes;
using Moldau.Registry.State;
using Moldau.Registry.Storage;
using Moldau.Schemas;
using Moldau.Schemas.Tags;
using Moldau.Schemas.Text;

namespace Moldau.Registry.Operations;

/// <summary>Registers a version of a subject once more with other tags, metadata and rules.</summary>
internal sealed class TagChange(RequestScope scope)
{
    /// <summary>Returns the new version.</summary>
    /// <param name="entry">The version that has the schema.</param>
    /// <param name="added">The tags to add.</param>
    /// <param name="removed">The tags to remove.</param>
    /// <param name="request">The body of the request, with the new version, metadata and rules.</param>
    /// <exception cref="RegistryException">The schema does not have a place that tags are for, or the result cannot be registered.</exception>
    public SchemaEntry Register(SchemaEntry entry, IReadOnlyList<SchemaTags> added, IReadOnlyList<SchemaTags> removed, JsonElement request)
    {
        int version = request.FindInt("newVersion") ?? 0;
        string? metadata = RequestFields.MetadataOf(request, "metadata") ?? entry.Content.Metadata;
        SchemaContent content = Change(entry.Subject, entry.Content, added, removed) with
        {
            // It tells since when the tags exist.
            Metadata = ContractText.SetVersion(metadata, version, isAsked: true),
            RuleSet = RulesOf(entry.Subject, RequestFields.RuleSetOf(request, "ruleSet"), request),
        };
        return new Registration(scope).Register(
            entry.Subject,
            new RegistrationRequest(content, version, Id: -1),
            isNormal: false,
            isForced: false
        );
    }

    /// <summary>Returns a schema with other tags.</summary>
    /// <exception cref="RegistryException">The schema does not have a place that tags are for.</exception>
    public SchemaContent Change(
        SubjectName subject,
        SchemaContent content,
        IReadOnlyList<SchemaTags> added,
        IReadOnlyList<SchemaTags> removed
    )
    {
        if (added.Count == 0 && removed.Count == 0)
            return content;
        SizedSchema parsed = scope.Parser.Parse(subject, content);
        long work = WorkOf(parsed, added, removed.Count);
        try
        {
            return content with { Text = scope.Once(("tags", parsed), work, () => parsed.Schema.ChangeTags(added, removed)) };
        }
        catch (SchemaException error)
        {
            throw RegistryException.InvalidSchema(error.Message);
        }
    }

    /// <summary>Returns a schema with the tags of an earlier version, on the records and fields that it still has.</summary>
    /// <exception cref="RegistryException">One of the two is invalid.</exception>
    public SchemaContent Propagate(SchemaEntry earlier, SchemaContent content)
    {
        if (earlier.Content.Type != content.Type || TagSearch.Find(scope, earlier) is not { Count: > 0 } tags)
            return content;
        SizedSchema parsed = scope.Parser.Parse(earlier.Subject, content);
        string text = scope.Once(("propagate", parsed, earlier), 2 * WorkOf(parsed, tags, 0), () =>
            parsed.Schema.ChangeTags([.. tags.Where(place => Has(parsed.Schema, place))], [])
        );
        return content with { Text = text };
    }

    private static bool Has(ParsedSchema schema, SchemaTags place)
    {
        try
        {
            _ = schema.ChangeTags([place], []);
            return true;
        }
        catch (SchemaException)
        {
            return false;
        }
    }

    // Each place is looked for in the whole schema, and its tags are merged with those that it has.
    private static long WorkOf(SizedSchema parsed, IReadOnlyList<SchemaTags> added, int removed) =>
        (added.Count + removed) * (parsed.Schema.Text.Length + added.Sum(static place => (long)place.Tags.Count));

    // Rules can be given as a whole, or as changes to those of the latest version.
    private string? RulesOf(SubjectName subject, string? rules, JsonElement request)
    {
        string? merged = RequestFields.RuleSetOf(request, "rulesToMerge");
        HashSet<string?> removed = [.. request.Member("rulesToRemove").Items().Select(static name => name.ToString())];
        if (merged is null && removed.Count == 0)
            return rules;
        if (rules is not null)
            throw RegistryException.InvalidRules("ruleSet should be omitted if specifying rulesToMerge or rulesToRemove");
        RuleCheck.Check(merged, scope.ConfigOf(subject));
        string? latest = scope.State.LatestOf(subject)?.Content.RuleSet;
        return ContractText.Merge(latest, merged) is { } all ? Without(all, removed) : null;
    }

    private static string Without(string rules, HashSet<string?> names)
    {
        JsonObject left = JsonNode.Parse(rules)!.AsObject();
        foreach (string list in ContractText.RuleLists)
        {
            if (left[list] is JsonArray all)
                left[list] = new JsonArray([
                    .. all.Where(rule => !names.Contains(rule?["name"]?.ToString())).Select(static rule => rule?.DeepClone()),
                ]);
        }

        return ContractText.Sort(left);
    }
}
