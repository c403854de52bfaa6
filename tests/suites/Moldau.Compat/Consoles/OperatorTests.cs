using Moldau.Processes;

namespace Moldau.Compat.Consoles;

/// <summary>Does an operator's day in Chromium, with <c>moldau console</c> in front of a broker and a Connect worker.</summary>
public sealed class OperatorTests
{
    private static readonly TimeSpan LongestDay = TimeSpan.FromMinutes(10);

    private static string Executable => MoldauProgram.BuiltExecutable();

    [Fact]
    [Trait("category", "long")]
    public Task An_operators_day_works_with_Moldau() => RunAsync(new MoldauProgram(Executable), ConnectProcess.Of(Executable));

    [Fact]
    [Trait("category", "long")]
    public Task An_operators_day_works_with_Apache_Kafka_and_Javas_worker() => RunAsync(Client.RequirePeer(), ConnectProcess.RequireJava());

    private static async Task RunAsync(NodeProgram program, NodeProgram connect)
    {
        string node = Client.Require(ForeignProgramFinder.BrowserControl),
            chromium = Client.Require(ForeignProgramFinder.Chromium);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        deadline.CancelAfter(LongestDay);
        using var folder = new TemporaryFolder();
        var setup = new NodeSetup(folder.File("node"), FreePorts.NextPair())
        {
            Settings = new Dictionary<string, string>
            {
                ["group.initial.rebalance.delay.ms"] = "0",
                ["offsets.topic.num.partitions"] = "1",
            },
        };
        await using NodeProcess broker = await NodeProcess.StartedAsync(program, setup, deadline.Token);
        int port = FreePorts.NextPair();
        await using ConnectProcess worker = await ConnectProcess.StartAsync(connect, setup.Bootstrap, port + 1, deadline.Token);
        string console = $"http://127.0.0.1:{port}/";
        string[] serve = ["console", "--listen", $"{port}", "--connect", worker.Url, "--wait", "60", "--bootstrap", setup.Bootstrap];
        await using var server = new NodeProcess(
            new CommandProgram("moldau console", _ => ChildProcess.Describe(Executable, serve)),
            setup
        );
        server.Start();
        await UntilServingAsync($"{console}topics", deadline.Token);

        string[] arguments =
        [
            ForeignProgramFinder.Script("operator.mjs"),
            chromium,
            Executable,
            setup.Bootstrap,
            console,
            worker.Url,
            worker.Folder,
        ];
        string problems = (await ChildProcess.RunAsync(node, arguments, timeout: LongestDay, token: deadline.Token))
            .Succeeded()
            .Output.Trim();

        Assert.True(problems.Length == 0, $"{problems}\n{server.Log}");
    }

    private static async Task UntilServingAsync(string url, CancellationToken token)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.True(await Client.EventuallyAsync(AnswersAsync, static answers => answers, token, LongestDay), url);

        async Task<bool> AnswersAsync()
        {
            try
            {
                using HttpResponseMessage answer = await http.GetAsync(url, token);
                return answer.IsSuccessStatusCode;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }
}
