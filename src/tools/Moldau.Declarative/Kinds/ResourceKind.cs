using System.Text.Json.Nodes;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Declarative.Kinds;

/// <summary>Reads, plans and exports one kind of resource, and holds those that the files declare.</summary>
internal abstract class ResourceKind
{
    /// <summary>Gets its keys at the top of a document.</summary>
    public abstract IReadOnlyList<string> Sections { get; }

    /// <summary>
    /// Returns all kinds in the order of their changes. Schemas come first, because a registry can judge some only when they are
    /// registered.
    /// </summary>
    /// <param name="tables">The kind for tables, which needs a library that not every host has.</param>
    /// <param name="mirrors">The kind for mirrors, likewise. It comes before the topics, which leave its topics to it.</param>
    /// <param name="connectors">The kind for connectors, likewise. It comes last, because they need their topics and permissions.</param>
    public static ResourceKind[] All(ResourceKind tables, ResourceKind mirrors, ResourceKind connectors)
    {
        var topics = new TopicKind();
        return
        [
            new SchemaKind(),
            new ConfigKind(topics),
            new PolicyKind(),
            mirrors,
            topics,
            tables,
            new QuotaKind(),
            new UserKind(),
            new AclKind(),
            connectors,
        ];
    }

    /// <summary>Returns the resources of a cluster as a document, without secrets.</summary>
    public static async Task<JsonObject> ExportAsync(IEnumerable<ResourceKind> kinds, ResourceTarget target, Scope scope)
    {
        JsonObject document = [];
        foreach (ResourceKind kind in kinds)
            await kind.ExportAsync(target, scope, document);
        return document;
    }

    /// <summary>Adds what a document declares.</summary>
    public abstract void Read(YamlFields document, ProblemList problems);

    /// <summary>Adds the changes. A kind that is neither declared nor pruned sends no request, and so needs no permission.</summary>
    public abstract Task PlanAsync(Planner planner);

    /// <summary>Adds the resources of the cluster to a document, in an order that depends only on their names.</summary>
    protected abstract Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document);

    /// <summary>Adds a mapping unless it is empty.</summary>
    protected static void AddMap(JsonObject parent, string key, IEnumerable<(string Name, JsonNode Value)> entries)
    {
        JsonObject map = [];
        foreach ((string name, JsonNode value) in entries.OrderBy(static entry => entry.Name, StringComparer.Ordinal))
            map[name] = value;
        if (map.Count > 0)
            parent[key] = map;
    }

    /// <summary>Adds a list unless it is empty.</summary>
    protected static void AddList(JsonObject parent, string key, IEnumerable<JsonNode> items)
    {
        if (new JsonArray([.. items]) is { Count: > 0 } list)
            parent[key] = list;
    }
}

/// <summary>Holds declared resources by name, in the order of the files.</summary>
internal sealed class Declared<T>(string noun)
{
    private readonly OrderedDictionary<string, (Place Place, T Value)> all = [];

    public int Count => all.Count;

    public IEnumerable<(string Name, Place Place, T Value)> All =>
        all.Select(static each => (each.Key, each.Value.Place, each.Value.Value));

    public bool Contains(string name) => all.ContainsKey(name);

    /// <exception cref="ResourceException">The name is declared already.</exception>
    public void Add(string name, Place place, T value)
    {
        if (!all.TryAdd(name, (place, value)))
            throw place.Error($"the {noun} '{name}' is declared in {all[name].Place} too");
    }

    /// <summary>Adds the entries of a mapping of names.</summary>
    public void Read(YamlValue? section, ProblemList problems, Func<YamlEntry, T> read) =>
        problems.ForEach(section?.AsMap() ?? [], entry =>
            Add(entry.Key.Length > 0 ? entry.Key : throw entry.Place.Error($"a {noun} needs a name"), entry.Place, read(entry))
        );
}
