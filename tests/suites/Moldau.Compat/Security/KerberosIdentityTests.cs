using Moldau.Processes;

namespace Moldau.Compat.Security;

/// <summary>
/// The ticket alone decides who a client of GSSAPI is. As authorization id, librdkafka on Windows sends the user with a trailing NUL, and
/// kafka-python the name of the service.
/// </summary>
[Collection(nameof(KerberosRealm))]
public sealed class KerberosIdentityTests(KerberosRealm realm)
{
    [Fact]
    public async Task Clients_log_in_with_any_authorization_id_and_each_version_of_the_handshake()
    {
        if (!KerberosRealm.IsHere)
            Assert.Skip(KerberosRealm.Absence);
        string python = Client.Require(ForeignProgramFinder.KafkaPython);
        using CancellationTokenSource deadline = Client.Deadline();
        Finished modules = await ChildProcess.RunAsync(python, ["-I", "-c", "import gssapi"], token: deadline.Token);
        if (modules.ExitCode != 0)
            Assert.Skip("not on this machine: gssapi for Python; apt-get install python3-gssapi");
        using var folder = new TemporaryFolder();
        int plain = FreePorts.NextPair(),
            port = FreePorts.NextPair();
        string listeners = $"PLAINTEXT://127.0.0.1:{plain},SASL_PLAINTEXT://localhost:{port}";
        var setup = new NodeSetup(folder.File("node"), plain)
        {
            ByPropertiesFile = true,
            Settings = new Dictionary<string, string>
            {
                ["listeners"] = $"{listeners},CONTROLLER://127.0.0.1:{plain + 1}",
                ["advertised.listeners"] = listeners,
                ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                ["sasl.kerberos.service.name"] = KerberosRealm.Service,
                ["listener.name.sasl_plaintext.gssapi.sasl.jaas.config"] = realm.LoginModuleOfService,
            },
        };
        await using NodeProcess node = await NodeProcess.StartedAsync(
            new MoldauProgram(MoldauProgram.BuiltExecutable()),
            setup,
            deadline.Token
        );

        Finished logins = await ChildProcess.RunAsync(
            python,
            [ForeignProgramFinder.Script("gssapi_login.py"), "localhost", $"{port}"],
            token: deadline.Token
        );

        await node.StopAsync();
        string[] lines = logins.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.True(lines.Length == 11, logins.Output + logins.Errors);
        Assert.All(lines, static line => Assert.EndsWith(": served", line, StringComparison.Ordinal));
    }
}
