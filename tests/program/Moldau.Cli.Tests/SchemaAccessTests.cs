using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Processes;
using Moldau.Runtime;
using Moldau.Web;

namespace Moldau.Cli.Tests;

/// <summary>Users who may not read the topic of the schemas still see the bytes of records, and learn the reason.</summary>
public sealed class SchemaAccessTests(MoldauCli cli)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Without_the_topic_or_a_permission_records_stay_as_they_are()
    {
        var setup = new NodeSetup(cli.PathOf(MoldauCli.NewName("access")), FreePorts.NextPair())
        {
            Settings = new Dictionary<string, string>
            {
                ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                ["allow.everyone.if.no.acl.found"] = "true",
            },
        };
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation);
        (await RunAsync("\0\0\0\0\u0001\u0002", "produce", "orders")).Succeeded();
        await CheckAsync(setup, "the cluster has no schemas: there is no topic '_schemas'");
        (await RunAsync(null, "topic", "create", "_schemas")).Succeeded();
        (await RunAsync(null, "acl", "add", "somebody", "read", "topic:_schemas")).Succeeded();
        await CheckAsync(setup, "the topic '_schemas' cannot be read: TOPIC_AUTHORIZATION_FAILED");

        async Task CheckAsync(NodeSetup setup, string reason)
        {
            Finished refused = await RunAsync(null, "consume", "orders", "--from", "beginning", "--exit-at-end", "--decode");
            Assert.Equal(1, refused.ExitCode);
            Assert.Contains(reason, refused.Errors, StringComparison.Ordinal);
            await using var console = new WebConsole(
                new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
                ClientOptions.For(setup.Bootstrap),
                TimeProvider.System,
                NullLogger.Instance
            );
            using var browser = new HttpClient { BaseAddress = new Uri(console.Url) };
            Assert.Contains("00000000 0102", await browser.GetStringAsync("records?topic=orders", Cancellation), StringComparison.Ordinal);
            string page = await browser.GetStringAsync("record?topic=orders&partition=0&offset=0", Cancellation);
            Assert.Contains(reason.Replace("'", "&#39;", StringComparison.Ordinal), page, StringComparison.Ordinal);
            Assert.Contains("00000000 0102", page, StringComparison.Ordinal);
        }

        Task<Finished> RunAsync(string? input, params string[] arguments) =>
            cli.RunWithInputAsync(input, [.. arguments, "--bootstrap", setup.Bootstrap]);
    }
}
