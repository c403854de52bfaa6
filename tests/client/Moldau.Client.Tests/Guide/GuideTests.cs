using Moldau.Client.Serialization;
using Moldau.Client.Tests.Serialization;
using Moldau.Processes;
using Moldau.Testing;

namespace Moldau.Client.Tests.Guide;

/// <summary>Keeps the code in docs/dotnet/from-confluent-kafka.md the same as the code that is compiled and run here.</summary>
public sealed class GuideTests
{
    [Fact]
    public void The_programs_in_the_guide_are_those_that_are_compiled_here()
    {
        string guide = File.ReadAllText(Path.Join(RepositoryFolder.Root, "docs", "dotnet", "from-confluent-kafka.md"));
        string[] programs = [.. guide.Split("```csharp\n").Skip(1).Select(static rest => rest.Split("```")[0])];
        Assert.Equal(2, programs.Length);
        foreach ((string program, string file) in programs.Zip(["ConfluentBilling.cs", "MoldauBilling.cs"]))
        {
            string source = Flat(
                File.ReadAllText(Path.Join(RepositoryFolder.Root, "tests", "client", "Moldau.Client.Tests", "Guide", file))
            );
            Assert.Contains(Flat(program), source, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_program_after_the_change_bills_orders()
    {
        await using TestKafka kafka = await TestKafka.StartAsync(
            new TestKafkaOptions { Serdes = SerdeSet.Default.WithJson(ShopJson.Default) }
        );
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        await kafka.ProduceAsync("orders", "42", new Order(42));
        Task billing = MoldauBilling.RunAsync(kafka.BootstrapServers, stopping.Token);
        Assert.Equal(42, (await kafka.NextAsync<Invoice>("invoices")).Order);
        stopping.Cancel();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => billing);
    }

    // Without the indentation, which differs.
    private static string Flat(string code) =>
        string.Join('\n', code.Split('\n').Select(static line => line.Trim()).Where(static line => line.Length > 0));
}
