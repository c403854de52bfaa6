using System.Diagnostics;
using System.Net.Sockets;
using Moldau.Processes;

namespace Moldau.Compat.Security;

/// <summary>
/// A Kerberos realm on loopback with the service kafka/localhost and the users alice and bob, made with the programs of MIT Kerberos. Sets
/// the environment of the programs that the tests start, whose ticket cache has a ticket of alice.
/// </summary>
[CollectionDefinition(nameof(KerberosRealm))]
public sealed class KerberosRealm : IAsyncLifetime, ICollectionFixture<KerberosRealm>
{
    /// <summary>The name of the service, without that of the host.</summary>
    public const string Service = "kafka";

    /// <summary>The program that runs others with another time.</summary>
    public const string Faketime = "/usr/bin/faketime";

    private const string Name = "TEST.LOCAL",
        Kdc = "/usr/sbin/krb5kdc";

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = FreePorts.NextPair();
    private Process? _kdc;

    public static string Absence =>
        "not on this machine: krb5-kdc and faketime; apt-get install krb5-kdc krb5-admin-server faketime libsasl2-modules-gssapi-mit";

    public static bool IsHere => File.Exists(Kdc) && File.Exists("/usr/sbin/kadmin.local") && File.Exists(Faketime);

    /// <summary>Gets the login module of nodes.</summary>
    public string LoginModuleOfService => LoginModule($"{Service}/localhost", KeytabOf(Service));

    /// <summary>Returns the login module with a keytab, as Java clients need it.</summary>
    public static string LoginModule(string principal, string keytab) =>
        $"com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab=\"{keytab}\" principal=\"{principal}@{Name}\";";

    /// <summary>Returns the file with the keys of a user or of the service.</summary>
    public string KeytabOf(string user) => _folder.File($"{user}.keytab");

    public async ValueTask InitializeAsync()
    {
        if (!IsHere)
            return;
        string config = _folder.File("krb5.conf"),
            profile = _folder.File("kdc.conf");
        await File.WriteAllTextAsync(
            config,
            $$"""
            [libdefaults]
              default_realm = {{Name}}
              dns_lookup_kdc = false
              dns_lookup_realm = false
              dns_canonicalize_hostname = false
              rdns = false
              udp_preference_limit = 1
            [realms]
              {{Name}} = {
                kdc = 127.0.0.1:{{_port}}
              }
            [domain_realm]
              localhost = {{Name}}
            """
        );
        await File.WriteAllTextAsync(
            profile,
            $$"""
            [realms]
              {{Name}} = {
                database_name = {{_folder.File("principals")}}
                key_stash_file = {{_folder.File("stash")}}
                kdc_listen = 127.0.0.1:{{_port}}
                kdc_tcp_listen = 127.0.0.1:{{_port}}
              }
            """
        );
        Environment.SetEnvironmentVariable("KRB5_CONFIG", config);
        Environment.SetEnvironmentVariable("KRB5_KDC_PROFILE", profile);
        Environment.SetEnvironmentVariable("KRB5CCNAME", $"FILE:{_folder.File("tickets")}");
        Environment.SetEnvironmentVariable("JDK_JAVA_OPTIONS", $"-Djava.security.krb5.conf={config}");
        (await ChildProcess.RunAsync("/usr/sbin/kdb5_util", ["create", "-r", Name, "-s", "-P", "master"])).Succeeded();
        foreach (
            string command in (string[])
                [.. Add($"{Service}/localhost", KeytabOf(Service)), .. Add("alice", KeytabOf("alice")), .. Add("bob", KeytabOf("bob"))]
        )
            (await ChildProcess.RunAsync("/usr/sbin/kadmin.local", ["-r", Name, "-q", command])).Succeeded();
        _kdc = Process.Start(ChildProcess.Describe(Kdc, ["-n", "-r", Name]))!;
        while (!await AnswersAsync())
            await Task.Delay(50);
        (await ChildProcess.RunAsync("kinit", ["-k", "-t", KeytabOf("alice"), "alice"])).Succeeded();
    }

    public async ValueTask DisposeAsync()
    {
        if (_kdc != null)
        {
            _kdc.Kill();
            await _kdc.WaitForExitAsync();
            _kdc.Dispose();
        }

        _folder.Dispose();
    }

    private static string[] Add(string principal, string keytab) => [$"addprinc -randkey {principal}", $"ktadd -k {keytab} {principal}"];

    private async Task<bool> AnswersAsync()
    {
        if (_kdc!.HasExited)
            throw new ProgramFailedException($"krb5kdc exited with code {_kdc.ExitCode}");
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync("127.0.0.1", _port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
