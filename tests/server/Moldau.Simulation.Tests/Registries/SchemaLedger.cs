using System.Text.Json;
using Moldau.Registry;

namespace Moldau.Simulation.Tests.Registries;

/// <summary>Keeps what registries have answered, and compares each later answer with it.</summary>
internal sealed class SchemaLedger
{
    private readonly SortedDictionary<int, string> schemas = [];
    private readonly List<(string Subject, int Version, int Id)> registered = [];
    private readonly HashSet<string> mayBeDeleted = [],
        deleted = [];

    /// <summary>Gets the highest id that was seen.</summary>
    public int LastId => schemas.Keys.LastOrDefault();

    /// <summary>Notes that a registry has named a schema by an id.</summary>
    public void Saw(int id, string schema)
    {
        if (!schemas.TryAdd(id, schema) && schemas[id] != schema)
            throw new BrokenPromiseException($"the id {id} stands for two schemas: {schemas[id]} and {schema}");
    }

    /// <summary>Notes a registration that got the status 200.</summary>
    public void Registered(string subject, string schema, RegistryResponse response)
    {
        int id = SimulatedRegistry.NumberIn(response, "id");
        Saw(id, schema);
        registered.Add((subject, SimulatedRegistry.NumberIn(response, "version"), id));
    }

    /// <summary>Notes that a client begins to delete a subject.</summary>
    public void Deleting(string subject) => mayBeDeleted.Add(subject);

    /// <summary>Notes a permanent deletion that got the status 200.</summary>
    public void Deleted(string subject) => deleted.Add(subject);

    /// <summary>Compares what the registries list in the end, each as the body of <c>GET /schemas?deleted=true</c>.</summary>
    public void Compare(IReadOnlyList<string> lists)
    {
        HashSet<(string Subject, int Version, int Id)> found = [];
        foreach (JsonElement entry in lists.SelectMany(static list => JsonElement.Parse(list).EnumerateArray()))
        {
            (string subject, int id) = (entry.GetProperty("subject").GetString()!, entry.GetProperty("id").GetInt32());
            Saw(id, entry.GetProperty("schema").GetString()!);
            if (deleted.Contains(subject))
                throw new BrokenPromiseException($"the subject {subject} is back after its deletion");
            found.Add((subject, entry.GetProperty("version").GetInt32(), id));
        }

        foreach ((string Subject, int Version, int Id) promised in registered)
        {
            if (!found.Contains(promised) && !mayBeDeleted.Contains(promised.Subject))
                throw new BrokenPromiseException($"the registration {promised} got the status 200, and is lost");
        }

        if (lists.Distinct().Count() > 1)
            throw new BrokenPromiseException($"the registries disagree:{Environment.NewLine}{string.Join(Environment.NewLine, lists)}");
    }
}
