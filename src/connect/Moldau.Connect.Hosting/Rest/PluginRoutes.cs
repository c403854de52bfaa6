using System.Text.Json.Nodes;
using Moldau.Connect.Configuration;
using Moldau.Connect.Hosting.Configuration;
using Moldau.Connect.Hosting.Running;
using Moldau.Connect.Sources;
using Moldau.Web;

namespace Moldau.Connect.Hosting.Rest;

/// <summary>Answers the requests below <c>/connector-plugins</c>, and checks configurations.</summary>
internal sealed class PluginRoutes(Worker worker)
{
    private const string Group = "Common";
    private const PluginKind AnyKind = PluginKind.Connector | PluginKind.Converter | PluginKind.Transformation | PluginKind.Predicate;

    public RestReply List(RestCall call)
    {
        bool isOnlyConnectors = call.Flag("connectorsOnly", otherwise: true);
        return RestReply.Of(
            JsonText.ArrayOf(
                from plugin in worker.Plugins.All
                where !isOnlyConnectors || PluginKind.Connector.HasFlag(plugin.Kind)
                select new JsonObject
                {
                    ["class"] = plugin.ClassName,
                    ["type"] = plugin.Kind == PluginKind.HeaderConverter ? "header_converter" : plugin.Kind.ToString().ToLowerInvariant(),
                    ["version"] = plugin.Version ?? RestApi.KafkaVersion,
                }
            )
        );
    }

    public RestReply Describe(string name)
    {
        Plugin plugin = worker.Plugins.Find(AnyKind, name)
            ?? worker.Plugins.Find(PluginKind.HeaderConverter, name)
            ?? throw new PageException(404, worker.Plugins.WhyMissing(AnyKind, name)!);
        ConfigDef keys = PluginKind.Connector.HasFlag(plugin.Kind)
            ? ConnectorKeys.For(worker.Plugins, plugin, new Dictionary<string, string>())
            : plugin.Config;
        return RestReply.Of(JsonText.ArrayOf(keys.Keys.Where(static key => key.Support == KeySupport.Implemented).Select(Definition)));
    }

    public async Task<RestReply> ValidateAsync(string name, RestCall call)
    {
        (ConnectorSettings settings, IReadOnlyList<ConfigProblem> problems) = await CheckAsync(
            RestCall.WithoutNull(RestCall.ReadConfig(call.Json())),
            call.Cancellation
        );
        if (worker.Plugins.Find(PluginKind.Connector, name) != settings.Plugin)
            throw new PageException(400, $"The configuration is for {settings.Plugin.ClassName}, but the request is for {name}.");
        ILookup<string, string> errors = problems
            .Where(static each => !each.IsWarning)
            .ToLookup(static each => each.Key, static each => each.Message);
        IEnumerable<string> names = settings
            .Keys.Keys.Where(key =>
                settings.Given.ContainsKey(key.Name)
                || (key.Support == KeySupport.Implemented && !key.Name.Contains(".override.", StringComparison.Ordinal))
            )
            .Select(static key => key.Name)
            .Union(errors.Select(static each => each.Key));
        JsonObject result = new()
        {
            ["name"] = settings.Plugin.ClassName,
            ["error_count"] = errors.Sum(static each => each.Count()),
            ["groups"] = JsonText.ArrayOf([Group]),
            ["configs"] = JsonText.ArrayOf(names.Select((key, order) => Entry(settings, key, order, errors[key]))),
        };
        return RestReply.Of(result).WithWarnings(problems.Where(static each => each.IsWarning).Select(Secrets.Describe));
    }

    /// <summary>Returns the errors and warnings of a configuration, without its secrets.</summary>
    /// <exception cref="ConfigException">The worker lacks the connector's class.</exception>
    public async Task<(ConnectorSettings Settings, IReadOnlyList<ConfigProblem> Problems)> CheckAsync(
        Properties config,
        CancellationToken cancellation
    )
    {
        ConnectorSettings settings = worker.Resolve(config);
        List<ConfigProblem> problems = settings.FindProblems();
        if (problems.TrueForAll(static problem => problem.IsWarning))
            problems.AddRange(await AskConnectorAsync(settings, cancellation).WaitAsync(cancellation));
        return (settings, [.. problems.Select(problem => problem with { Message = settings.Secrets.Hide(problem.Message) })]);
    }

    private static JsonObject Definition(ConfigKey key, int order) =>
        new()
        {
            ["name"] = key.Name,
            ["type"] = key.Type.ToString().ToUpperInvariant(),
            ["required"] = key.IsRequired,
            ["default_value"] = key.Default,
            ["importance"] = key.IsRequired ? "HIGH" : "MEDIUM",
            ["documentation"] = key.Documentation,
            ["group"] = Group,
            ["order_in_group"] = order + 1,
            ["width"] = "NONE",
            ["display_name"] = key.Name,
            ["dependents"] = new JsonArray(),
        };

    private static JsonObject Entry(ConnectorSettings settings, string name, int order, IEnumerable<string> errors)
    {
        ConfigKey? key = settings.Keys.Find(name);
        string? value = settings.Given.GetValueOrDefault(name) ?? key?.Default;
        return new()
        {
            ["definition"] = key is null ? null : Definition(key, order),
            ["value"] = new JsonObject
            {
                ["name"] = name,
                ["value"] = value is not null && key?.Type == ConfigType.Password ? "[hidden]" : value,
                ["recommended_values"] = JsonText.ArrayOf(key?.Choices ?? []),
                ["errors"] = JsonText.ArrayOf(errors),
                ["visible"] = true,
            },
        };
    }

    private async Task<IReadOnlyList<ConfigProblem>> AskConnectorAsync(ConnectorSettings settings, CancellationToken cancellation)
    {
        JobContext context = new(worker, new JobId(settings.Common.Name)) { Secrets = settings.Secrets };
        try
        {
            await using Connector connector = settings.CreateConnector();
            ConnectConfig config = settings.PluginValues;
            return
            [
                .. await connector.ValidateAsync(config, context, cancellation),
                .. connector is SourceConnector source ? settings.Source.FindProblems(source, config) : [],
            ];
        }
        catch (Exception e) when (!cancellation.IsCancellationRequested)
        {
            // A system that is away does not make a configuration wrong: the tasks will wait for it.
            return
            [
                e is ConfigException invalid
                    ? new(invalid.Key, invalid.Problem)
                    : new("connector.class", context.Describe(e), e is RetriableException),
            ];
        }
    }
}
