using System.Net;
using System.Text.Json.Nodes;

namespace Moldau.Tables.Tests;

/// <summary>Answers requests for schemas by id at once, so that it runs within a simulation.</summary>
internal sealed class ScriptedRegistry : HttpMessageHandler
{
    private readonly List<JsonObject> schemas = [];

    public HttpStatusCode? Failure { get; set; }

    /// <summary>Returns the bytes before the data of a new schema.</summary>
    public byte[] Register(string schema, string type = "AVRO")
    {
        schemas.Add(new JsonObject { ["schema"] = MemoryTable.Quote(schema), ["schemaType"] = type });
        return [0, 0, 0, 0, (byte)schemas.Count];
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        JsonObject? found = int.TryParse(request.RequestUri!.Segments[^1], out int id) ? schemas.ElementAtOrDefault(id - 1) : null;
        string body = Failure is not null ? "{}" : found?.ToJsonString() ?? """{"error_code":40403,"message":"Schema not found"}""";
        HttpStatusCode status = Failure ?? (found is null ? HttpStatusCode.NotFound : HttpStatusCode.OK);
        return Task.FromResult(new HttpResponseMessage(status) { Content = new StringContent(body) });
    }
}
