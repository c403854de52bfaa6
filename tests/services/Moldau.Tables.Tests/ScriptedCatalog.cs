using System.Net;
using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Catalogs;

namespace Moldau.Tables.Tests;

/// <summary>Represents a REST catalog in memory that checks requirements, and answers at once, so that it runs within a simulation.</summary>
internal sealed class ScriptedCatalog : HttpMessageHandler
{
    private readonly Dictionary<string, JsonObject> tables = [];
    private readonly HashSet<string> namespaces = [];

    /// <summary>Gets a handler for the same tables without <see cref="Intercept"/>.</summary>
    public HttpMessageHandler Direct => new Unfailing(this);

    public string Warehouse { get; set; } = "s3://bucket/lake";

    /// <summary>Gets or sets the location of a new table, whatever the request says; null for one in <see cref="Warehouse"/>.</summary>
    public string? ChosenLocation { get; set; }

    /// <summary>Gets or sets whether a table has only its current snapshot, without a parent, as in Nessie.</summary>
    public bool ShowsOneSnapshot { get; set; }

    /// <summary>Gets or sets what answers a request with its body. It may call the function that executes the request.</summary>
    public Func<HttpRequestMessage, string, Func<HttpResponseMessage>, HttpResponseMessage> Intercept { get; set; } =
        static (_, _, execute) => execute();

    public void SetProperty(string table, string name, string value) => tables[table]["properties"]![name] = value;

    public static HttpResponseMessage Answer(int status, string json = "{}") =>
        new((HttpStatusCode)status) { Content = new StringContent(MemoryTable.Quote(json)) };

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        string body = request.Content is null ? "" : await request.Content.ReadAsStringAsync(cancellationToken);
        return Intercept(request, body, () => Execute(request, body));
    }

    private static bool Holds(JsonObject table, JsonObject requirement)
    {
        (string given, string actual) = requirement.Text("type") switch
        {
            "assert-table-uuid" => ("uuid", "table-uuid"),
            "assert-ref-snapshot-id" => ("snapshot-id", "current-snapshot-id"),
            "assert-current-schema-id" => ("current-schema-id", "current-schema-id"),
            "assert-last-assigned-field-id" => ("last-assigned-field-id", "last-column-id"),
            _ => ("last-assigned-partition-id", "last-partition-id"),
        };
        return (requirement[given]?.ToString() ?? "-1") == table[actual]!.ToString();
    }

    private static void Apply(JsonObject table, JsonObject update)
    {
        switch (update.Text("action"))
        {
            case "add-schema":
                table["schemas"]!.AsArray().Add(update["schema"]!.DeepClone());
                table["last-column-id"] = update.Number("last-column-id");
                break;
            case "set-current-schema":
                table["current-schema-id"] = table.Objects("schemas").Last().Number("schema-id");
                break;
            case "add-spec":
                table["partition-specs"]!.AsArray().Add(update["spec"]!.DeepClone());
                table["last-partition-id"] = table.Number("last-partition-id") + update["spec"].Objects("fields").Count();
                break;
            case "add-snapshot":
                table["snapshots"]!.AsArray().Add(update["snapshot"]!.DeepClone());
                table["last-sequence-number"] = update["snapshot"].Number("sequence-number");
                break;
            case "set-snapshot-ref":
                table["current-snapshot-id"] = update.Number("snapshot-id");
                table["refs"] = new JsonObject { ["main"] = update.DeepClone() };
                break;
            case "remove-snapshots":
                table["snapshots"]!.AsArray().RemoveAll(each => each.Number("snapshot-id") == update["snapshot-ids"]![0].AsNumber());
                break;
            case "remove-schemas":
                table["schemas"]!
                    .AsArray()
                    .RemoveAll(each => update["schema-ids"]!.AsArray().Any(id => id.AsNumber() == each.Number("schema-id")));
                break;
            case "set-properties":
                foreach ((string name, JsonNode? value) in update["updates"]!.AsObject())
                    table["properties"]![name] = value!.DeepClone();
                break;
        }
    }

    private static void HideHistory(JsonObject table)
    {
        table["snapshots"]!.AsArray().RemoveAll(each => each.Number("snapshot-id") != table.Number("current-snapshot-id"));
        table.Objects("snapshots").FirstOrDefault()?.Remove("parent-snapshot-id");
        table["properties"]!["nessie.commit.id"] = "1";
    }

    private HttpResponseMessage Execute(HttpRequestMessage request, string text)
    {
        JsonNode? body = text.Length == 0 ? null : JsonNode.Parse(text);
        switch (request.RequestUri!.AbsolutePath.Split('/')[2..])
        {
            case ["config"]:
                return Answer(200, "{'overrides':{'prefix':'p','uri':'http://elsewhere.test'}}");
            case ["p", "namespaces"]:
                // As in Polaris and Nessie, the parent must exist.
                JsonArray levels = body!["namespace"]!.AsArray();
                if (levels.Count > 1 && !namespaces.Contains(string.Join("%1F", levels.SkipLast(1))))
                    return Answer(404);
                return Answer(namespaces.Add(string.Join("%1F", levels)) ? 200 : 409);
            case ["p", "namespaces", var space]:
                return Answer(namespaces.Contains(space) ? 200 : 404);
            // As in SeaweedFS, the namespace must exist before the first request for a table in it.
            case ["p", "namespaces", var space, "tables"]:
                Assert.Contains(space, namespaces);
                string created = body.Text("name");
                Dictionary<string, string> properties = body!["properties"]!
                    .AsObject()
                    .ToDictionary(static p => p.Key, static p => (string)p.Value!);
                string location = ChosenLocation ?? body.FindText("location") ?? $"{Warehouse}/{created}";
                JsonObject metadata = MetadataFile.Create(
                    new Guid(tables.Count, 0, 0, new byte[8]),
                    location,
                    IcebergType.Parse(body["schema"]),
                    properties,
                    0
                );
                return Answer(tables.TryAdd(created, metadata) ? 200 : 409);
            case ["p", "namespaces", _, "tables", var name] when tables.TryGetValue(name, out JsonObject? table):
                if (!body.Objects("requirements").All(each => Holds(table, each)))
                    return Answer(409);
                foreach (JsonObject update in body.Objects("updates"))
                    Apply(table, update);
                if (ShowsOneSnapshot)
                    HideHistory(table);
                return new HttpResponseMessage
                {
                    Content = new ByteArrayContent(new JsonObject { ["metadata"] = table.DeepClone() }.ToUtf8()),
                };
            default:
                return Answer(404);
        }
    }

    private sealed class Unfailing(ScriptedCatalog catalog) : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(catalog.Execute(request, ""));
    }
}
