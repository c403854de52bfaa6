using System.Text.Json.Nodes;
using Moldau.Processes;
using static Moldau.Connect.Postgres.Tests.Capture;

namespace Moldau.Connect.Postgres.Tests;

/// <summary>Runs <c>moldau connector</c> against a real worker.</summary>
[Trait("category", "full")]
public sealed class CommandTests(Servers servers) : IDisposable
{
    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("moldau-commands-");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task Describe_names_an_incomplete_table_whose_connector_takes_a_new_password_and_a_snapshot_completes_it()
    {
        await using Capture capture = await servers.NewAsync(
            "CREATE TABLE items (id int PRIMARY KEY); CREATE PUBLICATION dbz_publication FOR ALL TABLES"
        );
        NodeSetup setup = new(Path.Join(folder.FullName, "broker"), FreePorts.NextPair());
        await using NodeProcess broker = await NodeProcess.StartedAsync(new MoldauProgram(MoldauProgram.BuiltExecutable()), setup, Token);
        await using Worker worker = new(Path.Join(folder.FullName, "worker"), setup.Bootstrap, isExactlyOnce: true);
        using CancellationTokenSource limit = new(TimeSpan.FromMinutes(3));
        worker.Process.Start();
        await SaveAsync();
        await UntilAsync("public.items", "STREAMING");

        await capture.SqlAsync("CREATE UNLOGGED TABLE backup (id int); INSERT INTO backup VALUES (1); ALTER TABLE backup SET LOGGED");
        capture.With("database.password=new");
        await SaveAsync();

        Assert.Contains("UPDATE and DELETE fail", await UntilAsync("public.backup", "INCOMPLETE"), StringComparison.Ordinal);
        await capture.SqlAsync("ALTER TABLE backup REPLICA IDENTITY FULL");
        await RunAsync("snapshot", capture.Name, "public.backup", "--accept-gap");
        await UntilAsync("public.backup", "STREAMING");
        Finished consumed = await ChildProcess.RunAsync(
            MoldauProgram.BuiltExecutable(),
            ["consume", "shop.public.backup", "--from", "beginning", "--max", "1", "--bootstrap", setup.Bootstrap],
            token: limit.Token
        );
        Assert.Contains("\"after\":{\"id\":1}", consumed.Output, StringComparison.Ordinal);

        Task SaveAsync() => worker.CallAsync(HttpMethod.Put, $"connectors/{capture.Name}/config", capture.Config);

        async Task<string> RunAsync(params string[] arguments) =>
            (
                await ChildProcess.RunAsync(
                    MoldauProgram.BuiltExecutable(),
                    ["connector", .. arguments, "--connect", worker.Url],
                    token: Token
                )
            )
                .Succeeded()
                .Output;

        // Returns the cause.
        async Task<string?> UntilAsync(string table, string state)
        {
            for (PollPace pace = new(TimeSpan.FromMilliseconds(300)); ; await pace.PauseAsync(limit.Token))
            {
                await worker.CallAsync(HttpMethod.Get, $"connectors/{capture.Name}/status");
                JsonArray tables = JsonNode.Parse(await RunAsync("describe", capture.Name, "--json"))!["tables"]!.AsArray();
                if (tables.FirstOrDefault(each => (string?)each!["name"] == table && (string?)each["state"] == state) is { } found)
                    return (string?)found["cause"];
            }
        }
    }
}
