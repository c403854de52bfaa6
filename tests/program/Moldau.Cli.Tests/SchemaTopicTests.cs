using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Registry;
using Moldau.Registry.Store;

namespace Moldau.Cli.Tests;

/// <summary>Runs the registry on real threads. The simulation has its faults.</summary>
public sealed class SchemaTopicTests(MoldauCli cli)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(300_000)]
    public async Task A_request_that_takes_long_delays_no_other(int padding)
    {
        await using KafkaClient client = KafkaClient.Create(cli.Bootstrap);
        await using SchemaTopic topic = new(client, TimeSpan.FromMinutes(1), new RegistryOptions(), client.Scheduler, NullLogger.Instance);
        topic.Start();
        using Stalling stalling = new();
        Task<RegistryResponse> slow = topic.HandleAsync(Registration("slow", padding), stalling, Cancellation);
        await stalling.Entered.Task.WaitAsync(Cancellation);
        RegistryResponse[] others = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(i => topic.HandleAsync(Registration($"quick{i}", padding / 10), null, Cancellation))
        );
        Assert.All(others, static response => Assert.Equal(200, response.Status));
        Assert.Equal(200, (await topic.HandleAsync(new RegistryRequest("GET", "/subjects"), null, Cancellation)).Status);
        Assert.False(slow.IsCompleted);
        stalling.Resume.Set();
        Assert.Equal(200, (await slow).Status);
    }

    private static RegistryRequest Registration(string name, int padding) =>
        new(
            "POST",
            $"/subjects/{MoldauCli.NewName(name)}/versions",
            $$"""{"schemaType":"JSON","schema":"{\"title\":\"{{name}}{{new string('x', padding)}}\"}"}"""
        );

    // Holds the thread that handles a request, as a slow parser would.
    private sealed class Stalling : IRegistryAccess, IDisposable
    {
        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public ManualResetEventSlim Resume { get; } = new();

        public bool Allows(RegistryPermission permission)
        {
            Entered.TrySetResult();
            Resume.Wait();
            return true;
        }

        public string Explain(RegistryPermission missing) => "";

        public void Dispose()
        {
            Resume.Set();
            Resume.Dispose();
        }
    }
}
