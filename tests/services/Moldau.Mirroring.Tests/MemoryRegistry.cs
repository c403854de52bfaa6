using System.Text.Json.Nodes;
using Moldau.Mirroring.Service.Following.Schemas;
using Moldau.Registry;

namespace Moldau.Mirroring.Tests;

/// <summary>Represents a schema registry without a topic or a server.</summary>
internal sealed class MemoryRegistry : IRegistryApi
{
    public SchemaRegistry Registry { get; } = new(new RegistryOptions());

    /// <summary>Gets the records that its topic would have.</summary>
    public List<RegistryRecord> Records { get; } = [];

    /// <summary>Gets the paths that a mirror has asked for.</summary>
    public List<string> Asked { get; } = [];

    /// <summary>Gets or sets the response to every request of a mirror; null for the true ones.</summary>
    public RegistryResponse? Fault { get; set; }

    /// <summary>Gets what the requests of a mirror wait for; null for nothing.</summary>
    public TaskCompletionSource? Gate { get; init; }

    public void Replay(IEnumerable<RegistryRecord> records)
    {
        foreach (RegistryRecord record in records)
        {
            Assert.Null(Registry.Replay(record));
            Records.Add(record);
        }
    }

    public string Send(string method, string target, string body = "")
    {
        RegistryResult result = Registry.Handle(new RegistryRequest(method, target, body));
        Assert.True(result.Response.Status == 200, result.Response.Body);
        Replay(result.Records);
        return result.Response.Body;
    }

    /// <summary>Registers an Avro record with optional fields, and one for each subject that it uses. Returns its id.</summary>
    public int Register(string subject, string name, int fields = 0, params string[] uses)
    {
        IEnumerable<string> all = Enumerable
            .Range(0, fields)
            .Select(static each => $$"""{"name":"f{{each}}","type":"int","default":0}""")
            .Concat(uses.Select(static each => $$"""{"name":"{{each}}","type":"{{each}}"}"""));
        var body = new JsonObject
        {
            ["schema"] = $$"""{"type":"record","name":"{{name}}","fields":[{{string.Join(',', all)}}]}""",
            ["references"] = new JsonArray([
                .. uses.Select(static each => new JsonObject
                {
                    ["name"] = each,
                    ["subject"] = each,
                    ["version"] = 1,
                }),
            ]),
        };
        return (int)JsonNode.Parse(Send("POST", $"/subjects/{Uri.EscapeDataString(subject)}/versions", body.ToJsonString()))!["id"]!;
    }

    /// <summary>Returns all versions of all contexts.</summary>
    public string Dump() => Send("GET", "/schemas?deleted=true&subjectPrefix=:*:");

    public async Task<RegistryResponse> GetAsync(string path, CancellationToken cancellation)
    {
        Asked.Add(path);
        await (Gate?.Task ?? Task.CompletedTask);
        return Fault ?? Registry.Handle(new RegistryRequest("GET", $"/{path}")).Response;
    }

    public ValueTask DisposeAsync() => default;
}
