using System.Text.Json.Nodes;
using Moldau.Client;
using Moldau.Declarative;
using Moldau.Declarative.Kinds;
using Moldau.Declarative.Planning;
using Moldau.Declarative.Yaml;
using Moldau.Protocol;
using Moldau.ServiceSupport.Patterns;
using static Moldau.Operations.Connectors.ConnectApi;

namespace Moldau.Operations.Connectors;

/// <summary>Manages connectors in the files of <c>moldau apply</c>, in Java's Connect too. A declared configuration is the whole configuration.</summary>
/// <param name="connect">The Connect cluster; null if none is named.</param>
internal sealed class ConnectorKind(ConnectApi? connect) : ResourceKind
{
    private const string Noun = "connector",
        Running = "running";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly Declared<Declaration> declared = new(Noun);

    /// <summary>Gets how long to wait for a connector that is between two states.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public override IReadOnlyList<string> Sections => ["connectors"];

    /// <inheritdoc/>
    public override void Read(YamlFields document, ProblemList problems) => declared.Read(document["connectors"], problems, static entry =>
        {
            YamlFields fields = entry.Value.AsFields("class", "tasks", "state", "config");
            Declaration connector = new(fields["state"]?.AsWord(Running, "paused", "stopped") ?? Running);
            foreach (YamlEntry setting in fields["config"]?.AsMap() ?? [])
            {
                if (SaltOf(setting) is { } salt)
                    connector.Masks.Add((setting.Key.Split(ConnectorStatus.BeforeSalt)[0], salt, setting.Value.AsText()));
                else if (setting.Value.Entries is null)
                    connector.Plain[setting.Key] = setting.Value.IsEmpty ? "" : setting.Value.AsText();
                else
                    connector.Secrets[setting.Key] = Secret.Read(setting.Value);
            }
            if (fields["tasks"] is { } tasks)
                connector.Plain["tasks.max"] = $"{tasks.AsNumber(1, int.MaxValue)}";
            connector.Plain["name"] = entry.Key;
            connector.Plain["connector.class"] = fields.Require("class").AsName();
            return connector;
        });

    /// <inheritdoc/>
    public override async Task PlanAsync(Planner planner)
    {
        if ((declared.Count == 0 && !planner.Pruned.Reaches(Noun)) || connect is not { } api)
        {
            foreach ((_, Place place, _) in declared.All.Take(1))
                planner.Lacks(place, "connectors need a Connect cluster. For 'moldau apply', name it with --connect");
            return;
        }
        ConnectorStatus[] existing = await ListAsync(api, declared.Contains, planner.Cancellation);
        foreach ((string name, Place place, Declaration connector) in declared.All)
            planner.Problems.ForEach([connector], _ =>
                Plan(name, place, connector, Array.Find(existing, each => each.Name == name), api, planner)
            );
        foreach (
            ConnectorStatus pruned in existing.Where(each => planner.Pruned.Includes(Noun, each.Name) && !declared.Contains(each.Name))
        )
        {
            planner.Add(
                new ResourceChange(ChangeAction.Delete, Noun, pruned.Name)
                {
                    Risks =
                    [
                        "it no longer copies. Its offsets stay, and so does a slot of PostgreSQL, which holds back WAL until it is dropped",
                    ],
                },
                () => api.SendAsync(HttpMethod.Delete, PathOf(pruned.Name), null, planner.Cancellation)
            );
        }
    }

    /// <inheritdoc/>
    protected override async Task ExportAsync(ResourceTarget target, Scope scope, JsonObject document) =>
        AddMap(
            document,
            "connectors",
            from connector in scope.Reaches(Noun) && connect is { } api
                ? await ListAsync(api, name => scope.Includes(Noun, name), target.Cancellation)
                : []
            where scope.Includes(Noun, connector.Name)
            select (connector.Name, (JsonNode)Export(connector))
        );

    // The salt of a mask is the end of its key, so the reference to it is too.
    private static Secret? SaltOf(YamlEntry setting) =>
        setting.Key.Split(ConnectorStatus.BeforeSalt + "{env:", 2) is [_, [.. var variable, '}']]
            ? new(setting.Value.Place, variable.Trim(), null)
            : null;

    private static string ExportedKey(string connector, string key, string columns) =>
        key.Split(ConnectorStatus.BeforeSalt, 2) is [var mask, _]
            ? $"{mask}{ConnectorStatus.BeforeSalt}{{env: {Secret.Placeholder("CONNECTOR", $"{connector}_salt_{columns}")["env"]}}}"
            : key;

    // A worker answers a change before it carries it out. Until then, the status does not tell whether the connector will run.
    private async Task<ConnectorStatus[]> ListAsync(ConnectApi api, Func<string, bool> matters, CancellationToken cancellation)
    {
        for (long began = api.Time.GetTimestamp(); ; await Task.Delay(Pause, api.Time, cancellation))
        {
            ConnectorStatus[] all = await api.ListAsync(cancellation);
            if (!all.Any(each => each.Own.IsChanging && matters(each.Name)) || api.Time.GetElapsedTime(began) >= Patience)
                return all;
        }
    }

    private static void Plan(string name, Place place, Declaration wanted, ConnectorStatus? present, ConnectApi api, Planner planner)
    {
        Dictionary<string, string> config = new([
            .. wanted.Plain,
            .. wanted.Secrets.Select(static secret => KeyValuePair.Create(secret.Key, secret.Value.Reveal())),
            .. wanted.Masks.Select(static mask =>
                KeyValuePair.Create(mask.Key + ConnectorStatus.BeforeSalt + mask.Salt.Reveal(), mask.Columns)
            ),
        ]);
        List<FieldChange> fields =
        [
            .. from key in config.Keys.Union(present?.Config.Keys ?? []).Order(StringComparer.Ordinal)
            let before = present?.Config.GetValueOrDefault(key)
            let after = config.GetValueOrDefault(key)
            where before != after && key != "name"
            select wanted.Secrets.TryGetValue(key, out Secret? secret)
                ? new FieldChange(key, before is null ? null : ConnectorStatus.Hidden, $"{secret}")
                : new FieldChange(
                    ConnectorStatus.ShownKey(key),
                    before is null ? null : ConnectorStatus.Shown(key, before),
                    after is null ? null : ConnectorStatus.Shown(key, after)
                ),
        ];
        bool changesConfig = fields.Count > 0;
        if (changesConfig)
            planner.Check(place, () => api.ValidateAsync(config, planner.Cancellation));
        if (wanted.State != (present is null ? Running : StateOf(present)))
            fields.Add(new("state", present is null ? null : StateOf(present), wanted.State));
        if (fields.Count > 0)
        {
            ResourceChange change = new(present is null ? ChangeAction.Create : ChangeAction.Update, Noun, name) { Fields = fields };
            planner.Add(
                new PlanStep([change], () =>
                    ChangeAsync(name, changesConfig ? config : null, wanted.State, present is null, api, planner.Cancellation)
                )
                {
                    Phase = PlanPhase.Access,
                }
            );
        }
    }

    // A connector that is to rest never runs with its new configuration.
    private static async Task ChangeAsync(
        string name,
        Dictionary<string, string>? config,
        string state,
        bool isNew,
        ConnectApi api,
        CancellationToken cancellation
    )
    {
        if (isNew && state != Running)
        {
            await api.SendAsync(
                HttpMethod.Post,
                "connectors",
                new JsonObject
                {
                    ["name"] = name,
                    ["config"] = ToJson(config!),
                    ["initial_state"] = state.ToUpperInvariant(),
                },
                cancellation
            );
            return;
        }
        if (state != Running)
            await api.SendAsync(HttpMethod.Put, PathOf(name, state == "paused" ? "pause" : "stop"), null, cancellation);
        if (config is not null)
            await api.SendAsync(HttpMethod.Put, PathOf(name, "config"), ToJson(config), cancellation);
        if (state == Running && !isNew)
            await api.SendAsync(HttpMethod.Put, PathOf(name, "resume"), null, cancellation);
    }

    // "unassigned" and "restarting" equal no declared state, so a plan requests the declared one.
    private static string StateOf(ConnectorStatus connector) =>
        connector.Own is { State: "PAUSED" or "STOPPED" } or { IsChanging: true } ? connector.Own.State.ToLowerInvariant() : Running;

    private static JsonObject Export(ConnectorStatus connector)
    {
        if (connector.Own.IsChanging)
            throw new KafkaException(
                ErrorCode.InvalidRequest,
                $"connector '{connector.Name}' is {connector.Own.State}, so it is unknown whether it is running, paused or stopped. "
                    + "Repeat the command when a worker has taken it, or leave it out with --scope"
            );
        JsonObject json = new() { ["class"] = connector.Class };
        if (StateOf(connector) != Running)
            json["state"] = StateOf(connector);
        AddMap(
            json,
            "config",
            from entry in connector.Config
            where entry.Key is not ("name" or "connector.class")
            select (
                ExportedKey(connector.Name, entry.Key, entry.Value),
                ConnectorStatus.Shown(entry.Key, entry.Value) == entry.Value
                    ? (JsonNode)entry.Value
                    : Secret.Placeholder("CONNECTOR", $"{connector.Name}_{entry.Key}")
            )
        );
        return json;
    }

    private sealed record Declaration(string State)
    {
        public Dictionary<string, string> Plain { get; } = [];

        public Dictionary<string, Secret> Secrets { get; } = [];

        /// <summary>Gets the hashing masks whose salt is a secret, each with its key up to the salt.</summary>
        public List<(string Key, Secret Salt, string Columns)> Masks { get; } = [];
    }
}
