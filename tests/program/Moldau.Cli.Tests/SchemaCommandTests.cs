using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Commands.Schemas;
using Moldau.Processes;
using Moldau.Runtime;
using Moldau.Web;
using Moldau.Web.Schemas;

namespace Moldau.Cli.Tests;

/// <summary><c>moldau schema</c> with a registry, and without one.</summary>
public sealed class SchemaCommandTests(MoldauCli cli) : IAsyncLifetime
{
    private readonly string subject = MoldauCli.NewName("subject");
    private RegistryServer registry = null!;

    public ValueTask InitializeAsync()
    {
        registry = new RegistryServer(
            new WebAddress(new SocketTransport().Listen("127.0.0.1", 0)),
            ClientOptions.For(cli.Bootstrap),
            TimeProvider.System,
            NullLogger.Instance
        );
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync() => registry.DisposeAsync();

    [Fact]
    public async Task Schemas_are_registered_listed_shown_and_deleted()
    {
        string file = await WriteAsync("order.avsc", Record("number"));
        Assert.Contains($"version 1 of '{subject}' has the id", (await RunAsync("register", subject, file)).Succeeded().Output);
        (await RunAsync("level", subject, "--set", "none")).Succeeded();
        (await RunAsync("register", subject, await WriteAsync("next.avsc", Record("text")))).Succeeded();
        JsonElement latest = JsonElement.Parse((await RunAsync("list", subject[..^1] + "?", "--json")).Succeeded().Output)[0];
        Assert.Equal((2, "Avro"), (latest.GetProperty("version").GetInt32(), latest.GetProperty("type").GetString()));
        string id = $"{latest.GetProperty("id").GetInt32()}";
        Assert.Equal(
            ["1", "2"],
            (await RunAsync("list", subject, "--versions")).Succeeded().Lines.Select(static line => line.Split('\t')[1])
        );
        Assert.Contains("\"name\": \"number\"", (await RunAsync("show", subject, "1")).Succeeded().Output);
        Assert.Contains("\"name\": \"text\"", (await RunAsync("show", "--id", id)).Succeeded().Output);

        Assert.Equal(
            $"would delete {subject}: version 2",
            (await RunAsync("delete", subject, "latest", "--dry-run")).Succeeded().Lines.Single()
        );
        Assert.Equal(1, (await RunAsync("delete", subject, "3", "--dry-run")).ExitCode);
        Assert.Equal($"deleted {subject}: version 1", (await RunAsync("delete", subject, "1")).Succeeded().Lines.Single());
        Assert.Equal(
            $"would delete {subject}: version 1, 2",
            (await RunAsync("delete", subject, "--permanent", "--dry-run")).Succeeded().Lines.Single()
        );
        (await RunAsync("delete", subject, "--permanent")).Succeeded();
        Finished gone = await RunAsync("show", "--id", id);
        Assert.Equal(1, gone.ExitCode);
        Assert.Contains($"Schema {id} not found", gone.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_schema_is_checked_against_a_subject_at_its_level()
    {
        (await RunAsync("register", subject, await WriteAsync("old.avsc", Record("number")))).Succeeded();
        string next = await WriteAsync("more.avsc", Record("number", "text"));
        Finished refused = await RunAsync("check", next, "--subject", subject);
        Assert.Equal(1, refused.ExitCode);
        Assert.Equal(
            ["The field 'text' at path '/fields/1' in the new schema has no default value and is missing in the old schema"],
            refused.Lines
        );
        Assert.Equal(["-\tbackward\tregistry"], (await RunAsync("level")).Succeeded().Lines);
        Assert.Equal([$"{subject}\tforward\tsubject"], (await RunAsync("level", subject, "--set", "forward")).Succeeded().Lines);
        Assert.Equal(["compatible"], (await RunAsync("check", next, "--subject", subject)).Succeeded().Lines);
        Assert.Equal([$"{subject}\tfull\tsubject"], (await RunAsync("level", subject, "--set", "FULL")).Succeeded().Lines);
        for (int i = 0; i < 2; i++)
            Assert.Equal([$"{subject}\tbackward\tregistry"], (await RunAsync("level", subject, "--reset")).Succeeded().Lines);
    }

    [Fact]
    public async Task A_schema_file_is_read_as_UTF8_or_by_its_byte_order_mark_and_refused_otherwise()
    {
        const string Schema = "{\"type\":\"enum\",\"name\":\"Drink\",\r\n\"doc\":\"café\",\"symbols\":[\"A\"]}";
        string file = await WriteAsync("drink.avsc", "");
        await File.WriteAllBytesAsync(file, Encoding.Latin1.GetBytes(Schema), TestContext.Current.CancellationToken);
        Finished refused = await RunAsync("register", subject, file);
        Assert.Equal(2, refused.ExitCode);
        Assert.Contains("drink.avsc, line 2: the text is not UTF-8", refused.Errors, StringComparison.Ordinal);

        foreach (Encoding encoding in (Encoding[])[Encoding.UTF8, Encoding.BigEndianUnicode, Encoding.Unicode])
        {
            await File.WriteAllTextAsync(file, Schema, encoding, TestContext.Current.CancellationToken);
            Assert.Contains("version 1 of", (await RunAsync("register", subject, file)).Succeeded().Output);
        }

        Assert.Contains("café", (await RunAsync("show", subject)).Succeeded().Output);
    }

    [Theory]
    [InlineData("backward", 1)]
    [InlineData("forward", 0)]
    [InlineData("full", 1)]
    public async Task Two_files_are_compared_without_a_registry(string level, int code)
    {
        string[] files = [await WriteAsync("a.avsc", Record("number")), await WriteAsync("b.avsc", Record("number", "text"))];
        string nobody = $"http://127.0.0.1:{FreePorts.NextPair()}";
        Assert.Equal(code, (await cli.RunAsync(["schema", "check", .. files, "--level", level, "--registry", nobody])).ExitCode);
    }

    [Theory]
    [InlineData("", "shop")]
    [InlineData("--registry http://registry.example", "shop")]
    [InlineData("--registry http://other.example", null)]
    [InlineData("--registry http://other.example -X basic.auth.user.info=me:secret", "me")]
    public async Task A_login_in_a_file_is_sent_only_to_its_registry(string options, string? user)
    {
        string file = await WriteAsync(
            $"{options.Length}.properties",
            "schema.registry.url=http://registry.example\nbasic.auth.user.info=shop:a:b"
        );
        SchemaRegistryOptions found = RegistrySession.OptionsOf(CommandTree.Root.Parse($"schema list --command-config {file} {options}"));
        Assert.Equal(user, found.User);
        Assert.Equal(
            user switch
            {
                "shop" => "a:b",
                "me" => "secret",
                _ => null,
            },
            found.Password
        );
    }

    [Fact]
    public async Task Errors_say_what_to_do()
    {
        await CheckAsync(2, "add --type", "register", subject, await WriteAsync("schema.txt", "\"int\""));
        await CheckAsync(2, "no such file", "register", subject, "none.avsc");
        await CheckAsync(2, "NAME=SUBJECT:VERSION", "register", subject, await WriteAsync("r.avsc", "\"int\""), "--reference", "x");
        await CheckAsync(1, "Invalid schema", "register", subject, await WriteAsync("bad.avsc", "{"));
        await CheckAsync(2, "expected one FILE with --subject, or two files", "check", "one.avsc");
        await CheckAsync(2, "'localhost:1' is no address", "list", "--registry", "localhost:1");
        await CheckAsync(4, "--registry", "list", "--registry", $"http://127.0.0.1:{FreePorts.NextPair()}");

        async Task CheckAsync(int code, string reason, params string[] arguments)
        {
            Finished run = await (arguments.Contains("--registry") ? cli.RunAsync(["schema", .. arguments]) : RunAsync(arguments));
            Assert.Contains(reason, run.Errors, StringComparison.Ordinal);
            Assert.Equal(code, run.ExitCode);
        }
    }

    private static string Record(params string[] fields) =>
        $$"""{"type":"record","name":"R","fields":[{{string.Join(',', fields.Select(static name => $$"""{"name":"{{name}}","type":"string"}"""))}}]}""";

    private Task<Finished> RunAsync(params string[] arguments) => cli.RunAsync(["schema", .. arguments, "--registry", registry.Url]);

    private async Task<string> WriteAsync(string name, string text)
    {
        string path = Path.Combine(Directory.CreateDirectory(cli.PathOf(subject)).FullName, name);
        await File.WriteAllTextAsync(path, text, TestContext.Current.CancellationToken);
        return path;
    }
}
