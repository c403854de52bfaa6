using Moldau.Processes;

namespace Moldau.Compat.Tls;

/// <summary>Certificates as operators create them: an authority and certificates of openssl, stores of Java's keytool.</summary>
internal sealed class KeytoolStores : IDisposable
{
    public const string Password = "changeit";

    private readonly TemporaryFolder _folder = new();

    public static async Task<KeytoolStores> CreateAsync(CancellationToken token)
    {
        var stores = new KeytoolStores();
        await stores.OpenSslAsync(
            token,
            "req",
            "-x509",
            "-newkey",
            "rsa:2048",
            "-nodes",
            "-days",
            "30",
            "-subj",
            "/CN=Example CA",
            "-keyout",
            "ca.key",
            "-out",
            "ca.crt"
        );
        foreach (string name in (string[])["server", "client"])
        {
            await stores.OpenSslAsync(
                token,
                "req",
                "-newkey",
                "rsa:2048",
                "-nodes",
                "-subj",
                $"/O=Example/CN={name}",
                "-addext",
                "subjectAltName=DNS:localhost,IP:127.0.0.1",
                "-keyout",
                $"{name}.key",
                "-out",
                $"{name}.csr"
            );
            await stores.OpenSslAsync(
                token,
                "x509",
                "-req",
                "-in",
                $"{name}.csr",
                "-CA",
                "ca.crt",
                "-CAkey",
                "ca.key",
                "-CAcreateserial",
                "-days",
                "30",
                "-copy_extensions",
                "copy",
                "-out",
                $"{name}.crt"
            );
            await stores.OpenSslAsync(
                token,
                "pkcs12",
                "-export",
                "-in",
                $"{name}.crt",
                "-inkey",
                $"{name}.key",
                "-certfile",
                "ca.crt",
                "-name",
                name,
                "-passout",
                $"pass:{Password}",
                "-out",
                $"{name}.p12"
            );
        }

        await stores.KeytoolAsync(
            token,
            "-importcert",
            "-noprompt",
            "-alias",
            "ca",
            "-file",
            stores.File("ca.crt"),
            "-storetype",
            "JKS",
            "-storepass",
            Password,
            "-keystore",
            stores.File("trust.jks")
        );
        await stores.KeytoolAsync(
            token,
            "-importkeystore",
            "-noprompt",
            "-srckeystore",
            stores.File("server.p12"),
            "-srcstorepass",
            Password,
            "-destkeystore",
            stores.File("server.jks"),
            "-deststoretype",
            "JKS",
            "-deststorepass",
            Password
        );
        return stores;
    }

    public string File(string name) => _folder.File(name);

    /// <summary>Returns the keys of a node or client with a certificate.</summary>
    public Dictionary<string, string> Keys(string name, string type) =>
        new()
        {
            ["ssl.truststore.type"] = "JKS",
            ["ssl.truststore.location"] = File("trust.jks"),
            ["ssl.truststore.password"] = Password,
            ["ssl.keystore.type"] = type,
            ["ssl.keystore.location"] = File(type == "JKS" ? $"{name}.jks" : $"{name}.p12"),
            ["ssl.keystore.password"] = Password,
        };

    /// <summary>Writes a properties file for clients.</summary>
    public async Task<string> ClientFileAsync(Dictionary<string, string> keys, CancellationToken token)
    {
        string path = File($"{Guid.NewGuid():N}.properties");
        await System.IO.File.WriteAllLinesAsync(
            path,
            keys.Select(static pair => $"{pair.Key}={pair.Value}").Prepend("security.protocol=SSL"),
            token
        );
        return path;
    }

    public void Dispose() => _folder.Dispose();

    private async Task OpenSslAsync(CancellationToken token, params string[] arguments) =>
        (
            await ChildProcess.RunAsync(
                "openssl",
                arguments.Select(argument => argument.Contains('.') && !argument.Contains('=') ? File(argument) : argument),
                token: token
            )
        ).Succeeded();

    private async Task KeytoolAsync(CancellationToken token, params string[] arguments) =>
        (await ChildProcess.RunAsync("keytool", arguments, token: token)).Succeeded();
}
