using System.CommandLine;
using System.Text;
using System.Text.Json.Nodes;
using Moldau.Client.Admin;
using Moldau.Client.Clusters;
using Moldau.Commands.Connectors;
using Moldau.Declarative;
using Moldau.Declarative.Kinds;
using Moldau.Declarative.Yaml;
using Moldau.Operations.Connectors;
using Moldau.Operations.Mirrors;
using Moldau.Operations.Registries;
using Moldau.Operations.Tables;
using Moldau.Output;
using Moldau.Protocol;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Commands.Resources;

/// <summary><c>moldau export</c>.</summary>
internal static class ExportCommand
{
    private static readonly Option<string[]> Scopes = ResourceSession.ScopeOption("What to export");
    private static readonly Option<bool> Schema = new("--json-schema")
    {
        Description = "Write the JSON Schema of the files instead, for editors.",
    };

    private static readonly Option<bool> Pin = new("--pin")
    {
        Description = "Write the id of the cluster too, so that 'moldau apply' refuses the file for any other.",
    };

    public static Command Create()
    {
        var command = new Command("export", "Write the resources of a cluster as a file for 'moldau apply'. Secrets become references.")
        {
            Scopes,
            Pin,
            Schema,
        };
        return Session
            .SetAction(ResourceSession.AddOptions(command), RunAsync, connects: static parsed => !parsed.GetValue(Schema))
            .WithExamples(
                "moldau export > cluster.yaml",
                "moldau export --scope 'billing-*'",
                "moldau export --json-schema > moldau.schema.json"
            );
    }

    private static async Task<int> RunAsync(Session session)
    {
        using Stream output = Console.OpenStandardOutput();
        if (session.Parsed.GetValue(Schema))
        {
            using Stream schema = typeof(ExportCommand).Assembly.GetManifestResourceStream("resources.schema.json")!;
            schema.CopyTo(output);
            return ExitCode.Success;
        }

        Scope scope = session.Parsed.GetValue(Scopes) is [_, ..] patterns ? ResourceSession.ScopeOf(patterns) : Scope.Everything;
        // Without a registry, the schemas are read from its topic.
        using var topic = new SchemaTopicReader(session);
        using RegistryApi? registry = ResourceSession.FindRegistry(session)
            ?? (scope.Reaches("schema") && await HasSchemasAsync(session) ? new RegistryApi(topic.Options) : null);
        ResourceTarget target = ResourceSession.TargetOf(session, registry);
        using ConnectApi? connect = ConnectAddress.Find(session.Parsed);
        JsonObject document = await ResourceKind.ExportAsync(
            ResourceKind.All(new TableKind(), new MirrorKind(), new ConnectorKind(connect)),
            target,
            scope
        );
        if (session.Parsed.GetValue(Pin))
        {
            string cluster = (await target.DescribeAsync()).ClusterId;
            document.Insert(0, ResourceFiles.PinKey, cluster);
            if (ResourceFiles.WarningOfPin(cluster) is { } warning)
                Terminal.Warning(warning);
        }

        using var text = new StreamWriter(output, new UTF8Encoding(encoderShouldEmitUTF8Identifier: false));
        if (session.Json)
            JsonText.Write(document);
        else
            YamlWriter.Write(text, document);
        return ExitCode.Success;
    }

    private static async Task<bool> HasSchemasAsync(Session session)
    {
        TopicMetadata topic = (await session.Admin.Topics.DescribeAsync([ServiceTopics.Schemas], session.Cancellation))[0];
        if (topic.Error == ErrorCode.TopicAuthorizationFailed)
            Terminal.Warning($"schemas are left out: you may not read '{topic.Name}', and --registry is not given");
        return topic.Partitions.Count > 0;
    }
}
