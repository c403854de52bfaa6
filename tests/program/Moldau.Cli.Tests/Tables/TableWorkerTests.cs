using System.Diagnostics;
using Moldau.Cli.Fixtures.Consoles;
using Moldau.Cli.Fixtures.Diagnosing;
using Moldau.Processes;

namespace Moldau.Cli.Tests.Tables;

/// <summary>Tests nodes without tables, and <c>moldau table worker</c> beside one.</summary>
public sealed class TableWorkerTests(MoldauCli cli) : IClassFixture<MoldauCli>
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_node_without_tables_loads_none_of_their_code_and_creates_no_topic()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "not on this machine: /proc");
        int console = FreePorts.NextPair();
        var setup = new NodeSetup(cli.PathOf("plain"), FreePorts.NextPair())
        {
            Settings = new Dictionary<string, string> { ["moldau.console.listener"] = $"{console}" },
        };
        await using NodeProcess node = await NodeProcess.StartedAsync(new MoldauProgram(MoldauCli.Executable), setup, Cancellation);
        using var browser = new Browser($"http://127.0.0.1:{console}/");
        await browser.UntilAsync("", static page => page.Contains("id=\"findings\"") && !page.Contains("is being examined"));
        Assert.Empty((await cli.RunAsync("table", "list", "--bootstrap", setup.Bootstrap)).Succeeded().Lines);

        string[] mapped = LoadedAssemblies.Of(node.ProcessId);
        Assert.Contains("Moldau.Operations.dll", mapped);
        Assert.DoesNotContain("Moldau.Tables.dll", mapped);
        Assert.Empty(Directory.GetDirectories(setup.DataFolder, "_moldau_table*"));
    }

    [Fact]
    [Trait("category", "long")]
    public async Task A_table_without_a_worker_is_reported_and_then_written_by_one_that_runs_alone()
    {
        string lake = cli.PathOf("a,lake");
        (await cli.RunWithInputAsync("one\ntwo", "produce", "lines")).Succeeded();
        Finished created = await cli.RunAsync(
            "table",
            "create",
            "lines",
            "--to",
            $"{lake}/lines",
            "--commit-interval",
            "0.1",
            "--wait",
            "0.1"
        );
        Assert.Equal(1, created.ExitCode);
        Assert.Contains("no worker runs. Start the nodes with --tables", created.Errors, StringComparison.Ordinal);
        Assert.Equal(["Warning [table-unattended]"], (await DoctorAsync()).Where(static line => line.EndsWith(']')));

        int metrics = FreePorts.NextPair();
        await using var worker = new NodeProcess(
            new Worker("--tables", lake, "--bootstrap", cli.Bootstrap, "--name", "alone", "--metrics", $"{metrics}"),
            new NodeSetup(lake, metrics)
        );
        worker.Start();
        Assert.Equal("alone", (await TablesNode.UntilRowsAsync(cli.RunAsync, "lines", 2)).GetProperty("worker").GetString());
        Assert.Contains("moldau_table_rows_total{table=\"lines\"} 2", await TablesNode.ScrapeAsync(metrics));
        // The groups of the worker and of the table are not taken for those of applications.
        Assert.Equal(["Nothing is wrong."], await DoctorAsync());
        Assert.Equal(0, await worker.StopAsync());
    }

    [Theory]
    [InlineData(2, "give --tables LOCATION", "table", "worker")]
    [InlineData(2, "--tables: the folder or URL is empty", "table", "worker", "--tables", " ")]
    [InlineData(3, "moldau.tables.places: ftp://host/lake", "table", "worker", "--tables", "ftp://host/lake")]
    [InlineData(3, "s3:/bucket/lake: a URL has two slashes", "table", "worker", "--tables", "s3:/bucket/lake")]
    [InlineData(2, "--name: the name is empty", "table", "worker", "--name", " ")]
    [InlineData(2, "use --log-format json", "table", "worker", "--json")]
    public async Task A_worker_with_an_invalid_option_does_not_start(int code, string reason, params string[] arguments)
    {
        Finished run = await cli.RunAsync(arguments);
        Assert.Equal(code, run.ExitCode);
        Assert.Contains(reason, run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_whose_place_is_a_file_does_not_start()
    {
        await File.WriteAllTextAsync(cli.PathOf("file"), "", Cancellation);
        string listen = $"127.0.0.1:{FreePorts.NextPair()}";
        Finished run = await cli.RunAsync("start", "--data", cli.PathOf("never"), "--listen", listen, "--tables", cli.PathOf("file"));
        Assert.Equal(3, run.ExitCode);
        Assert.Contains("moldau.tables.places: the folder cannot be created", run.Errors, StringComparison.Ordinal);
        Assert.False(Directory.Exists(cli.PathOf("never")));
    }

    private async Task<string[]> DoctorAsync() =>
        MachineDisk.LeaveOut((await cli.RunAsync("doctor")).Output).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private sealed class Worker(params string[] options) : NodeProgram
    {
        public override string Name => "moldau table worker";

        public override Task PrepareAsync(NodeSetup setup, CancellationToken token) => Task.CompletedTask;

        public override ProcessStartInfo Start(NodeSetup setup) =>
            ChildProcess.Describe(MoldauCli.Executable, ["table", "worker", .. options]);
    }
}
