using System.Text.Json;
using Moldau.Commands.Connecting;
using Moldau.Operations;
using Moldau.Processes;

namespace Moldau.Cli.Tests;

/// <summary>Profiles and the order in which options, the environment and profiles count. Each test has a configuration folder of its own.</summary>
public sealed class ProfileTests(MoldauCli cli) : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("moldau-profiles-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task A_profile_is_saved_used_and_removed()
    {
        Finished first = await RunAsync(["profile", "list"]);
        Assert.Contains("moldau profile add", first.Errors, StringComparison.Ordinal);
        Assert.Equal(["saved local"], (await RunAsync(["profile", "add", "local", "--bootstrap", cli.Bootstrap])).Succeeded().Lines);
        Assert.Equal(["using local"], (await RunAsync(["profile", "use", "local"])).Succeeded().Lines);
        (await RunAsync(["cluster", "describe"])).Succeeded();
        JsonElement listed = JsonElement.Parse((await RunAsync(["profile", "list", "--json"])).Succeeded().Output)[0];
        Assert.Equal(("local", true), (listed.GetProperty("profile").GetString(), listed.GetProperty("inUse").GetBoolean()));
        Assert.Equal(2, (await RunAsync(["profile", "add", "local", "--bootstrap", cli.Bootstrap])).ExitCode);
        (await RunAsync(["profile", "add", "local", "--bootstrap", cli.Bootstrap, "--replace"])).Succeeded();
        Assert.Equal(["removed local"], (await RunAsync(["profile", "remove", "local"])).Succeeded().Lines);
        Assert.Equal("[]", (await RunAsync(["profile", "list", "--json"])).Succeeded().Output.Trim());
    }

    [Fact]
    public async Task A_flag_overrides_the_environment_which_overrides_the_profile_in_use()
    {
        string nowhere = $"127.0.0.1:{FreePorts.NextPair()}";
        await SaveAsync("here", cli.Bootstrap);
        await SaveAsync("nowhere", nowhere);
        (await RunAsync(["profile", "use", "nowhere"])).Succeeded();
        string[] command = ["cluster", "describe", "--timeout", "2"];
        Assert.Equal(4, (await RunAsync(command)).ExitCode);
        (await RunAsync(command, ("MOLDAU_PROFILE", "here"))).Succeeded();
        (await RunAsync(command, ("MOLDAU_BOOTSTRAP", cli.Bootstrap))).Succeeded();
        (await RunAsync([.. command, "--profile", "here"], ("MOLDAU_BOOTSTRAP", nowhere))).Succeeded();
        (await RunAsync([.. command, "--bootstrap", cli.Bootstrap], ("MOLDAU_PROFILE", "nowhere"))).Succeeded();
        (await RunAsync([.. command, "-X", $"bootstrap.servers={cli.Bootstrap}"], ("MOLDAU_PROFILE", "nowhere"))).Succeeded();
    }

    [Fact]
    public async Task The_login_of_a_profile_is_not_used_for_another_address()
    {
        // The node does not speak TLS, so that using the profile's properties would fail.
        (await RunAsync(["profile", "add", "safe", "--bootstrap", cli.Bootstrap, "--user", "alice"], input: "secret\n")).Succeeded();
        (await RunAsync(["profile", "use", "safe"])).Succeeded();
        Assert.Equal(4, (await RunAsync(["topic", "list", "--timeout", "2"])).ExitCode);
        (await RunAsync(["topic", "list", "--bootstrap", cli.Bootstrap])).Succeeded();
    }

    [Fact]
    public async Task A_password_is_in_a_file_that_only_its_owner_can_read()
    {
        (await RunAsync(["profile", "add", "safe", "--bootstrap", "one:9093", "--user", "alice"], input: "a\"b\\c\n")).Succeeded();
        string path = JsonElement
            .Parse((await RunAsync(["profile", "list", "--json"])).Succeeded().Output)[0]
            .GetProperty("file")
            .GetString()!;
        Assert.Contains("SASL_SSL", await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken), StringComparison.Ordinal);
        if (OperatingSystem.IsWindows())
            return;
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(path));
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.OtherRead);
        Assert.Contains("chmod 600", (await RunAsync(["profile", "list"])).Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_value_of_a_profile_comes_from_the_environment()
    {
        (await RunAsync(["profile", "add", "late", "--bootstrap", "${env:CLUSTER}"])).Succeeded();
        (await RunAsync(["topic", "list", "--profile", "late"], ("CLUSTER", cli.Bootstrap))).Succeeded();
        Finished run = await RunAsync(["topic", "list", "--profile", "late"]);
        Assert.Equal(3, run.ExitCode);
        Assert.Contains("CLUSTER is not set", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_value_of_a_command_config_comes_from_the_environment()
    {
        string file = cli.PathOf(MoldauCli.NewName("client"));
        await File.WriteAllTextAsync(file, "bootstrap.servers=${env:CLUSTER}\n", TestContext.Current.CancellationToken);
        (await RunAsync(["topic", "list", "--command-config", file], ("CLUSTER", cli.Bootstrap))).Succeeded();
        Finished run = await RunAsync(["topic", "list", "--command-config", file]);
        Assert.Equal(3, run.ExitCode);
        Assert.Contains("CLUSTER is not set", run.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_property_is_set_on_the_command_line()
    {
        string topic = MoldauCli.NewName("property");
        (await cli.RunWithInputAsync("0\n1\n2\n", "produce", topic, "-X", "compression.type=zstd", "-X", "linger.ms=1")).Succeeded();
        Finished read = await cli.RunAsync("consume", topic, "-X", $"group.id={topic}", "-X", "auto.offset.reset=earliest", "--max", "2");
        Assert.Equal(["0", "1"], read.Succeeded().Lines);
    }

    [Theory]
    [InlineData("bootstrap.server=one", "did you mean 'bootstrap.servers'?")]
    [InlineData("linger=5", "did you mean 'linger.ms'?")]
    [InlineData("linger.ms", "expected KEY=VALUE")]
    [InlineData("key.deserializer=x", "no client property")]
    [InlineData("security.protocol=TLS", "expected PLAINTEXT")]
    public void A_property_without_an_effect_is_refused(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<UsageException>(() => PropertyArguments.Parse([text])).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("profile", "use", "nowhere")]
    [InlineData("profile", "add", "../up", "--bootstrap", "one")]
    [InlineData("profile", "add", "bad", "--bootstrap", "no where")]
    [InlineData("topic", "list", "--profile", "nowhere")]
    public async Task An_invalid_profile_or_property_exits_with_2_and_a_reason(params string[] arguments)
    {
        Finished run = await RunAsync(arguments);
        Assert.Equal((2, ""), (run.ExitCode, run.Output));
        Assert.StartsWith("moldau: ", run.Errors, StringComparison.Ordinal);
    }

    private async Task SaveAsync(string name, string address) =>
        (await RunAsync(["profile", "add", name, "--bootstrap", address])).Succeeded();

    private Task<Finished> RunAsync(string[] arguments, params (string Name, string Value)[] environment) =>
        RunAsync(arguments, null, environment);

    private Task<Finished> RunAsync(string[] arguments, string? input, params (string Name, string Value)[] environment)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows does not let a process have a configuration folder of its own");
        Dictionary<string, string> variables = new() { ["XDG_CONFIG_HOME"] = folder, ["HOME"] = folder };
        foreach ((string name, string value) in environment)
            variables[name] = value;
        return ChildProcess.RunAsync(
            MoldauCli.Executable,
            arguments,
            input,
            variables,
            TimeSpan.FromMinutes(1),
            TestContext.Current.CancellationToken
        );
    }
}
