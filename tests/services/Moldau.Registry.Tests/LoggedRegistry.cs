using System.Text;
using System.Text.Json;
using Moldau.Registry.Storage;

namespace Moldau.Registry.Tests;

/// <summary>A registry whose records are kept, so that it can start again from them.</summary>
internal sealed class LoggedRegistry(RegistryOptions? options = null)
{
    private readonly List<RegistryRecord> log = [];
    private SchemaRegistry registry = new(options ?? new RegistryOptions());

    /// <summary>Gets or sets what the sender of requests may do; null: everything.</summary>
    public IRegistryAccess? Access { get; set; }

    /// <summary>Gets the records as text, for example <c>{"keytype":"MODE","magic":0} → {"mode":"IMPORT"}</c>.</summary>
    public IEnumerable<string> Log =>
        log.Select(static record =>
            $"{Encoding.UTF8.GetString(record.Key)} → {(record.Value is null ? "∅" : Encoding.UTF8.GetString(record.Value))}"
        );

    public IEnumerable<IdConflict> Conflicts => registry.FindConflicts();

    /// <summary>Sends a request and returns the status and the body.</summary>
    public (int Status, JsonElement Body) Send(string method, string target, string body = "")
    {
        RegistryResult result = registry.Handle(new RegistryRequest(method, target, body), Access);
        foreach (RegistryRecord record in result.Records)
            Append(record);
        string text = result.Response.Body;
        return (result.Response.Status, text.Length == 0 ? default : Parse(text));
    }

    /// <summary>Sends a request that must succeed, and returns the body as text.</summary>
    public string Ok(string method, string target, string body = "")
    {
        (int status, JsonElement answer) = Send(method, target, body);
        Assert.True(status == 200, $"{method} {target}: {status} {answer}");
        return answer.ValueKind == JsonValueKind.String ? answer.GetString()! : answer.ToString();
    }

    /// <summary>Sends a request that must fail, and returns the error code and the message.</summary>
    public (int Code, string Message) Fails(string method, string target, string body = "")
    {
        (int status, JsonElement answer) = Send(method, target, body);
        Assert.True(status >= 400, $"{method} {target} succeeds: {answer}");
        return (answer.GetProperty("error_code").GetInt32(), answer.GetProperty("message").GetString()!);
    }

    /// <summary>Registers a schema and returns its id and version.</summary>
    public (int Id, int Version) Register(string subject, string schema, string type = "AVRO", string query = "")
    {
        JsonElement answer = Parse(Ok("POST", $"/subjects/{Uri.EscapeDataString(subject)}/versions{query}", Body(schema, type)));
        return (answer.GetProperty("id").GetInt32(), answer.GetProperty("version").GetInt32());
    }

    public void Append(RegistryRecord record)
    {
        log.Add(record);
        Assert.Null(registry.Replay(record));
    }

    public void AppendIgnored(RegistryRecord record)
    {
        log.Add(record);
        Assert.NotNull(registry.Replay(record));
    }

    /// <summary>Starts again from the records. Compaction has left the last one with each key, and removed tombstones.</summary>
    public void Restart(bool isCompacted)
    {
        RegistryRecord[] records = [.. log];
        if (isCompacted)
        {
            Dictionary<string, int> last = [];
            for (int i = 0; i < records.Length; i++)
                last[Encoding.UTF8.GetString(records[i].Key)] = i;
            records = [.. last.Values.Order().Select(i => records[i]).Where(static record => record.Value is not null)];
        }

        registry = new SchemaRegistry(options ?? new RegistryOptions());
        log.Clear();
        foreach (RegistryRecord record in records)
            Append(record);
    }

    /// <summary>Returns the body of a request with a schema.</summary>
    public static string Body(string schema, string type = "AVRO", string? more = null) =>
        new JsonObjectText().Add("schema", schema).Add("schemaType", type).ToString().TrimEnd('}') + (more is null ? "}" : $",{more}}}");

    /// <summary>Returns rules that were sent with only a name and a type, as they are stored.</summary>
    public static string DomainRules(params (string Name, string Type)[] rules) =>
        "\"domainRules\":"
        + JsonObjectText.ArrayOf(
            rules.Select(static rule =>
                $$"""{"disabled":false,"kind":"TRANSFORM","mode":"WRITEREAD","name":"{{rule.Name}}","type":"{{rule.Type}}"}"""
            )
        );

    // Some answers are plain schemas, in whatever language.
    private static JsonElement Parse(string text)
    {
        try
        {
            return JsonElement.Parse(text);
        }
        catch (JsonException)
        {
            return JsonElement.Parse(JsonObjectText.Quote(text));
        }
    }
}
