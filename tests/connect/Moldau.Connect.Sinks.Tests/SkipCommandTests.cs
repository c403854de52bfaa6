using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Moldau.Processes;

namespace Moldau.Connect.Sinks.Tests;

public sealed partial class SkipCommandTests(PostgresFixture postgres) : PostgresTests(postgres)
{
    [Fact]
    public async Task The_command_in_the_status_skips_the_stray_record_and_no_other()
    {
        await using WorkerScene scene = await WorkerScene.StartAsync();
        await scene.ProduceTextAsync("orders", Row(1), """{"schema":{"type":"string"},"payload":"stray"}""", Row(2));
        string[] config = ["connector.class=JdbcSink", "topics=orders", UrlAt(Server.Port), "connection.user=postgres", "auto.create=true"];
        await scene.Worker.Http.PutAsJsonAsync("connectors/copy/config", Config([.. config, "errors.tolerance=all"]));
        string[] command = [];
        await scene.AssertBecomesAsync(["connector", "skip", "copy", "orders", "0", "1"], async () =>
        {
            command = Advice().Match($"{(await scene.Worker.StatusAsync("copy"))["tasks"]![0]!["trace"]}").Value.Split(' ');
            return command.Take(6);
        });

        Finished wrong = await ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), [.. command[..5], "2", .. command[6..]]);
        (await ChildProcess.RunAsync(MoldauProgram.BuiltExecutable(), command)).Succeeded();

        Assert.Contains("does not wait at offset 2 of orders-0: its offset is 1", wrong.Errors, StringComparison.Ordinal);
        await scene.AssertBecomesAsync(["(1)", "(2)"], async () => await Rows());
    }

    private static string Row(int id) =>
        $$$"""{"schema":{"type":"struct","fields":[{"field":"id","type":"int32"}]},"payload":{"id":{{{id}}}}}""";

    [GeneratedRegex("(?<=run: moldau ).*")]
    private static partial Regex Advice();
}
