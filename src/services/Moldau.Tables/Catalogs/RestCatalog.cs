using System.Text.Json.Nodes;
using Moldau.DataFiles;
using Moldau.DataFiles.Columns;
using Moldau.Tables.Iceberg;
using Moldau.Tables.Places;
using Moldau.Tables.Working;

namespace Moldau.Tables.Catalogs;

/// <summary>Keeps the metadata of a table in an Iceberg REST catalog, which checks the requirements of each commit.</summary>
internal sealed class RestCatalog : ICatalog
{
    private const int LoadAttemptsMax = 4;

    private readonly WorkerContext context;
    private readonly RestClient client;
    private readonly CatalogAddress address;
    private readonly string space;

    /// <exception cref="TableException">The namespace is not allowed.</exception>
    public RestCatalog(WorkerContext context, RestClient client, CatalogAddress address)
    {
        if (client.Options.Namespaces is { Count: > 0 } allowed && !allowed.Contains(address.Namespace))
            throw new TableException(
                TableFailure.NotAllowed,
                $"{address} is not in a namespace where the operator allows tables. Allowed: {string.Join(", ", allowed)}"
            );
        (this.context, this.client, this.address) = (context, client, address);
        space = PathOf(address.Namespace.Split('.'));
    }

    public CatalogLimits Limits =>
        client.Options.SigningName is "glue" or "s3tables" ? new(HasLowerCaseNames: true, context.Pacing.AwsMetadataBytesMax) : default;

    public async Task<TableMetadata?> LoadAsync(CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            RestAnswer answer = await client.SendAsync($"{space}/tables/{address.Table}", null, cancellation);
            if (!answer.IsUncertain || attempt == LoadAttemptsMax)
                return answer.Status == 404 ? null : await ParseAsync(answer);
            context.Logger.Retrying(address.ToString(), answer.Problem);
            await context.Scheduler.Delay(context.Pacing.PauseAfter(attempt) / 4, cancellation);
        }
    }

    public async Task CreateAsync(IcebergType schema, IReadOnlyDictionary<string, string> properties, CancellationToken cancellation)
    {
        if (Limits.HasLowerCaseNames && (address.Namespace + address.Table).Any(char.IsAsciiLetterUpper))
            throw new TableException(TableFailure.Invalid, $"{address} has capitals, which AWS Glue and S3 Tables do not support in names");
        var table = new JsonObject
        {
            ["name"] = address.Table,
            ["schema"] = MetadataChange.SchemaToJson(schema, 0),
            ["properties"] = MetadataChange.TextsToJson(properties.Append(new("format-version", "2"))),
        };
        if (client.Options.Location is { } folder)
        {
            Location location = Location.ParseDestination($"{folder.TrimEnd('/')}/{address.Namespace}/{address.Table}");
            context.Places.Resolve(location);
            table["location"] = location.ToString();
        }
        // The namespace comes first: after a request for a table in a missing one, SeaweedFS can no longer create it.
        await CreateNamespaceAsync(address.Namespace.Split('.'), cancellation);
        await CreateAsync($"{space}/tables", table, cancellation);
    }

    public async Task<TableMetadata?> CommitAsync(TableMetadata planned, MetadataChange change, CancellationToken cancellation)
    {
        var commit = new JsonObject
        {
            ["requirements"] = RequirementsOf(planned, change).ToJsonArray(),
            ["updates"] = UpdatesOf(planned, change).ToJsonArray(),
        };
        RestAnswer answer = await client.SendAsync($"{space}/tables/{address.Table}", commit, cancellation);
        if (answer.IsUncertain)
            context.Logger.Retrying(address.ToString(), answer.Problem);
        return answer.IsUncertain || answer.Status == 409 ? null : await ParseAsync(answer);
    }

    private static string PathOf(string[] levels) => "namespaces/" + string.Join("%1F", levels);

    private static IEnumerable<JsonObject> RequirementsOf(TableMetadata planned, MetadataChange change)
    {
        yield return new() { ["type"] = "assert-table-uuid", ["uuid"] = planned.Uuid };
        yield return new()
        {
            ["type"] = "assert-ref-snapshot-id",
            ["ref"] = "main",
            ["snapshot-id"] = planned.Current?.Id,
        };
        foreach (SnapshotReference reference in change.ExpiredReferences)
            yield return new()
            {
                ["type"] = "assert-ref-snapshot-id",
                ["ref"] = reference.Name,
                ["snapshot-id"] = reference.Head,
            };
        if (change.Schema is not null || change.Properties.ContainsKey(ColumnOrigin.Key))
        {
            yield return new() { ["type"] = "assert-current-schema-id", ["current-schema-id"] = planned.SchemaId };
            yield return new() { ["type"] = "assert-last-assigned-field-id", ["last-assigned-field-id"] = planned.LastColumnId };
        }
        if (change.Spec is not null)
            yield return new() { ["type"] = "assert-last-assigned-partition-id", ["last-assigned-partition-id"] = planned.LastPartitionId };
    }

    // The id -1 stands for what the same commit has added.
    private static IEnumerable<JsonObject> UpdatesOf(TableMetadata planned, MetadataChange change)
    {
        if (change.Schema is var (schema, lastColumnId))
        {
            JsonObject json = MetadataChange.SchemaToJson(schema, planned.LastSchemaId + 1);
            yield return new()
            {
                ["action"] = "add-schema",
                ["schema"] = json,
                ["last-column-id"] = lastColumnId,
            };
            yield return new() { ["action"] = "set-current-schema", ["schema-id"] = -1 };
        }
        if (change.Spec is { } spec)
            yield return new() { ["action"] = "add-spec", ["spec"] = spec.ToJson() };
        if (change.Spec?.Field is not null)
            yield return new() { ["action"] = "set-default-spec", ["spec-id"] = -1 };
        if (change.Snapshot is { } snapshot)
        {
            yield return new()
            {
                ["action"] = "add-snapshot",
                ["snapshot"] = MetadataChange.SnapshotToJson(snapshot, change.SchemaIdAfter(planned)),
            };
            // The update replaces the whole branch, with its retention.
            JsonObject main = planned.CopyMainBranch();
            (main["action"], main["ref-name"], main["type"], main["snapshot-id"]) = ("set-snapshot-ref", "main", "branch", snapshot.Id);
            yield return main;
        }
        foreach (SnapshotReference reference in change.ExpiredReferences)
            yield return new() { ["action"] = "remove-snapshot-ref", ["ref-name"] = reference.Name };
        // Catalogs on older versions of Iceberg take one snapshot in an update.
        foreach (long expired in change.Expired)
            yield return new() { ["action"] = "remove-snapshots", ["snapshot-ids"] = new JsonArray(JsonValue.Create(expired)) };
        if (change.UnusedSchemas.Count > 0)
            yield return new()
            {
                ["action"] = "remove-schemas",
                ["schema-ids"] = change.UnusedSchemas.Select(static id => (JsonNode)id).ToJsonArray(),
            };
        if (change.Properties.Count > 0)
            yield return new() { ["action"] = "set-properties", ["updates"] = MetadataChange.TextsToJson(change.Properties) };
    }

    private async Task CreateNamespaceAsync(string[] levels, CancellationToken cancellation)
    {
        if (levels.Length == 0 || (await client.SendAsync(PathOf(levels), null, cancellation)).Status != 404)
            return;
        await CreateNamespaceAsync(levels[..^1], cancellation);
        JsonArray name = levels.Select(static level => (JsonNode)level).ToJsonArray();
        await CreateAsync("namespaces", new() { ["namespace"] = name, ["properties"] = new JsonObject() }, cancellation);
    }

    // A conflict means that another worker was first.
    private async Task CreateAsync(string path, JsonObject body, CancellationToken cancellation)
    {
        if (await client.SendAsync(path, body, cancellation) is { IsSuccess: false, Status: not 409 } refusal)
            throw new TableException(TableFailure.Catalog, refusal.Problem);
    }

    private Task<TableMetadata> ParseAsync(RestAnswer answer) =>
        context.ComputeAsync(() =>
            new TableMetadata(
                answer.ToJson()["metadata"] as JsonObject
                    ?? throw new TableException(TableFailure.Catalog, $"{answer.Problem}, but no table")
            )
            {
                SizeBytes = answer.Body.Length,
            }
        );
}
