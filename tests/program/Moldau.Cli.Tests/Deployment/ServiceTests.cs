using Moldau.Processes;

namespace Moldau.Cli.Tests.Deployment;

/// <summary>Runs the scripts of the packages against a stand-in for <c>systemctl</c>, and a node against one for the journal.</summary>
public sealed class ServiceTests(MoldauCli cli)
{
    private const string Systemctl = """
        #!/bin/sh
        cd "$(dirname "$0")"
        case " $* " in
          *" is-active "*) cat state; grep -qx active state ;;
          *" is-enabled "*) cat unit; grep -qx enabled unit ;;
          *" stop "*) echo inactive > state ;;
          *" start "*) cp started state; grep -qx active state ;;
        esac
        """;

    private readonly string folder = Directory.CreateDirectory(cli.PathOf(MoldauCli.NewName("service"))).FullName;

    [Theory]
    [InlineData("active", "disabled", "active", "active")]
    [InlineData("active", "enabled", "activating", "activating")]
    [InlineData("activating", "disabled", "active", "active")]
    [InlineData("inactive", "enabled", "active", "inactive")]
    [InlineData("inactive", "disabled", "active", "inactive")]
    [InlineData("failed", "enabled", "active", "active")]
    [InlineData("failed", "disabled", "active", "inactive")]
    public async Task An_upgrade_restarts_a_running_service_and_succeeds_without_a_quorum(
        string before,
        string unit,
        string started,
        string after
    )
    {
        Prepare(unit, started);
        (string Stop, string Start, string Argument)[] packages =
        [
            (Read("deb/prerm"), Read("deb/postinst"), "upgrade"),
            (OfRpm("pre"), OfRpm("post"), "2"),
        ];
        foreach ((string stop, string start, string argument) in packages)
        {
            Write("state", before);
            await RunAsync(stop, argument);
            Assert.Equal("inactive", State());
            // As after an upgrade that was interrupted.
            await RunAsync(stop, argument);
            Finished configured = await RunAsync(start, argument);
            Assert.Equal(after, State());
            Assert.Equal(after == "activating", configured.Errors.Contains("not ready yet", StringComparison.Ordinal));
            Assert.False(File.Exists(Path.Join(folder, "moldau.upgrade")));
        }
    }

    [Theory]
    [InlineData("$(date +%s)", "active")]
    [InlineData("$(sed -n 's/^btime //p' /proc/stat)", "inactive")]
    public async Task An_upgrade_from_a_package_that_records_no_state_restarts_the_service_that_it_has_stopped(
        string stopTime,
        string after
    )
    {
        Prepare(unit: "disabled", started: "active");
        Write("state", "inactive");
        Write("journalctl", $"#!/bin/sh\nfor word; do case $word in @*) [ {stopTime} -lt ${{word#@}} ] || echo Stopped ;; esac; done");
        await RunAsync(Read("deb/preinst"), "upgrade");
        await RunAsync(Read("deb/postinst"), "configure");
        Assert.Equal(after, State());
    }

    [Theory]
    [InlineData("$(stat -Lc %d:%i /proc/self/fd/2)", "<3>moldau: ")]
    [InlineData("1:1", "moldau: ")]
    public async Task A_fatal_message_has_its_priority_only_in_the_journal(string stream, string start)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "not on this machine: Linux");
        Finished run = await cli.ShellAsync($"JOURNAL_STREAM={stream} \"$0\" start --log-level info --config \"$1/absent\"", folder);
        Assert.StartsWith($"{start}--config", run.Errors, StringComparison.Ordinal);
    }

    private static string Read(string file) => File.ReadAllText(Path.Join(RepositoryFolder.Root, "deploy", "packages", file));

    private static string OfRpm(string section) => Read("moldau.spec").Split($"\n%{section}\n")[1].Split("\n%")[0];

    private void Prepare(string unit, string started)
    {
        Assert.SkipUnless(File.Exists("/usr/bin/deb-systemd-invoke"), "not on this machine: deb-systemd-invoke");
        Directory.CreateDirectory(Path.Join(folder, "systemd", "system"));
        Write("systemctl", Systemctl);
        Write("getent", "#!/bin/sh");
        Write("install", "#!/bin/sh");
        Write("unit", unit);
        Write("started", started);
    }

    private string State() => File.ReadAllText(Path.Join(folder, "state")).Trim();

    private void Write(string name, string text) => File.WriteAllText(Path.Join(folder, name), text + "\n");

    // DPKG_ROOT keeps Debian's helper from the policy of this machine.
    private async Task<Finished> RunAsync(string script, string argument) =>
        (
            await cli.ShellAsync(
                "chmod +x \"$1\"/* && PATH=$1:$PATH DPKG_ROOT=$1 sh -c \"$2\" script \"$3\"",
                folder,
                script.Replace("/run/", $"{folder}/", StringComparison.Ordinal),
                argument
            )
        ).Succeeded();
}
