using System.Net;
using System.Text.Json.Nodes;

namespace Moldau.Tables.Tests;

/// <summary>Answers requests for schemas by id at once, so that it runs within a simulation.</summary>
internal sealed class ScriptedRegistry : HttpMessageHandler
{
    private readonly List<JsonObject> schemas = [];

    public HttpStatusCode? Failure { get; set; }

    /// <summary>Returns the bytes before the data of a new schema.</summary>
    /// <param name="subject">Its subject, as whose version 1 others can refer to it.</param>
    /// <param name="uses">The subject to which it refers, by the same name.</param>
    public byte[] Register(string schema, string type = "AVRO", string subject = "t-value", string? uses = null)
    {
        var stored = new JsonObject
        {
            ["schema"] = MemoryTable.Quote(schema),
            ["schemaType"] = type,
            ["subject"] = subject,
        };
        if (uses is not null)
            stored["references"] = new JsonArray(
                new JsonObject
                {
                    ["name"] = uses,
                    ["subject"] = uses,
                    ["version"] = 1,
                }
            );
        schemas.Add(stored);
        return [0, 0, 0, 0, (byte)schemas.Count];
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        JsonNode? found = request.RequestUri!.AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries) switch
        {
            ["schemas", "ids", var id] => Find(id),
            ["schemas", "ids", var id, "versions"] => new JsonArray(new JsonObject { ["subject"] = Find(id)!["subject"]!.DeepClone() }),
            ["subjects", var subject, ..] => schemas.Find(each => (string?)each["subject"] == subject),
            _ => null,
        };
        string body = Failure is not null ? "{}" : found?.ToJsonString() ?? """{"error_code":40403,"message":"Schema not found"}""";
        HttpStatusCode status = Failure ?? (found is null ? HttpStatusCode.NotFound : HttpStatusCode.OK);
        return Task.FromResult(new HttpResponseMessage(status) { Content = new StringContent(body) });

        JsonObject? Find(string id) => int.TryParse(id, out int number) ? schemas.ElementAtOrDefault(number - 1) : null;
    }
}
