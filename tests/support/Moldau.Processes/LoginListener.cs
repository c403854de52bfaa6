namespace Moldau.Processes;

/// <summary>Describes nodes whose first listener asks for a login. A second one is open, and may do everything.</summary>
public static class LoginListener
{
    /// <summary>Returns a node with a console.</summary>
    /// <param name="folder">The folder of the node.</param>
    /// <param name="console">The port of the console.</param>
    /// <param name="mechanism">The SASL mechanism of the listener.</param>
    /// <param name="module">The class and the options of its login module.</param>
    /// <param name="settings">Further settings.</param>
    public static NodeSetup NodeWith(
        string folder,
        int console,
        string mechanism,
        string module,
        params IEnumerable<(string Key, string Value)> settings
    )
    {
        int open = FreePorts.NextPair();
        string listeners = $"SASL_PLAINTEXT://127.0.0.1:{FreePorts.NextPair()},PLAINTEXT://127.0.0.1:{open}",
            prefix = "listener.name.sasl_plaintext.";
        var all = new Dictionary<string, string>
        {
            ["listeners"] = $"{listeners},CONTROLLER://127.0.0.1:{open + 1}",
            ["advertised.listeners"] = listeners,
            ["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
            [$"{prefix}sasl.enabled.mechanisms"] = mechanism,
            [$"{prefix}{mechanism.ToLowerInvariant()}.sasl.jaas.config"] = $"org.apache.kafka.common.security.{module};",
            ["authorizer.class.name"] = "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            ["super.users"] = "User:ANONYMOUS;User:admin",
            ["moldau.console.listener"] = $"{console}",
            // On a busy machine a login alone can take the default.
            ["moldau.console.wait.ms"] = "60000",
        };
        foreach ((string key, string value) in settings)
            all[key] = value;
        return new NodeSetup(folder, open) { ByPropertiesFile = true, Settings = all };
    }
}
