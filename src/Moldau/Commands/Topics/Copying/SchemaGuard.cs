using Moldau.Client;
using Moldau.Client.Consuming;
using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Wire;
using Moldau.Operations.Registries;
using Moldau.Output;
using Moldau.Registries;
using Moldau.Schemas;

namespace Moldau.Commands.Topics.Copying;

/// <summary>Checks that the schema ids in the records of a copy do not mean other schemas in the target's cluster.</summary>
internal sealed class SchemaGuard(Session session, KafkaClient target, ClientProperties properties, CopyPlan plan) : IDisposable
{
    // Binary data can look like any id.
    private const int IdsMax = 1000,
        WarningsMax = 10;

    private readonly HashSet<SchemaIdentifier> keyIds = [],
        valueIds = [];
    private readonly HashSet<string> warnings = [];
    private readonly Side from = new(() => RegistryProperties.Find(session.Properties) ?? new SchemaTopicReader(session).Options),
        to = new(() => RegistryProperties.Find(properties) ?? new SchemaTopicReader(target, session.Timeout).Options);

    /// <summary>Returns why a record must not be copied; null if it can be.</summary>
    public async ValueTask<string?> ObjectionToAsync(ConsumedRecord record) =>
        await CheckAsync(record, isKey: true) ?? await CheckAsync(record, isKey: false);

    /// <inheritdoc/>
    public void Dispose()
    {
        from.Dispose();
        to.Dispose();
    }

    private static bool AreSame(ParsedSchema one, ParsedSchema other) =>
        one.Type == other.Type && one.Normalize().Text == other.Normalize().Text;

    private async ValueTask<string?> CheckAsync(ConsumedRecord record, bool isKey)
    {
        (HashSet<SchemaIdentifier> seen, string part) = isKey ? (keyIds, "key") : (valueIds, "value");
        if (
            !SchemaIdReader.TryRead(isKey ? record.Key : record.Value, record.Headers, isKey, out SchemaIdentifier id, out _, out _)
            || seen.Count >= IdsMax
            || !seen.Add(id)
        )
            return null;
        ParsedSchema? meant = await from.FindAsync(id with { Subject = $"{plan.Source}-{part}" }),
            read = await to.FindAsync(id with { Subject = $"{plan.Target}-{part}" });
        string name = $"the schema id {(id.Id < 0 ? $"{id.Guid}" : $"{id.Id}")} in the {part}s";
        if (meant is not null && read is not null)
            return AreSame(meant, read) ? null : $"{name} means another schema in the target's cluster";
        if (meant is not null)
            Warn(
                $"{name} is not found in the target's cluster, where it may get another meaning" + (to.Failure is { } why ? $": {why}" : "")
            );
        else if (from.Failure is { } failure && (read is not null || !isKey))
            Warn($"the {part}s seem to have schema ids, which are not checked without -X {RegistryProperties.Address}=URL: {failure}");
        return null;
    }

    private void Warn(string text)
    {
        if (warnings.Count < WarningsMax && warnings.Add(text))
            Terminal.Warning(text);
    }

    // The registry of one cluster. After a failure it is not asked again.
    private sealed class Side(Func<SchemaRegistryOptions> options) : IDisposable
    {
        private SchemaRegistryClient? client;

        public string? Failure { get; private set; }

        public async Task<ParsedSchema?> FindAsync(SchemaIdentifier id)
        {
            try
            {
                return Failure is null
                    ? (await (client ??= new SchemaRegistryClient(options())).GetAsync(id, CancellationToken.None)).Schema
                    : null;
            }
            catch (Exception e) when (e is SchemaRegistryException or SchemaException or KafkaException)
            {
                Failure = e is SchemaException or SchemaRegistryException { Status: 404 } ? null : e.Message;
                return null;
            }
        }

        public void Dispose() => client?.Dispose();
    }
}
