using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Jaas;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Client.Security;

/// <summary>Creates the client's side of SASL exchanges.</summary>
internal static class SaslClients
{
    private const int NonceBytes = 18;

    /// <summary>Begins an exchange. Blocking: Kerberos asks its server.</summary>
    /// <exception cref="KafkaException">The mechanism is unknown, or the options have no login for it. Retries cannot help.</exception>
    public static ISaslClient Create(SaslOptions options, string host, IScheduler scheduler)
    {
        if (options.Mechanism == SaslMechanisms.Plain)
        {
            (string user, string password, _) = LoginOf(options);
            return new PlainClient(user, password);
        }

        if (ScramMechanism.Find(options.Mechanism) is { } scram)
        {
            (string user, string password, bool isToken) = LoginOf(options);
            return new ScramClient(scram, user, password, Nonce(scheduler), isToken);
        }

        if (options.Mechanism == SaslMechanisms.Gssapi)
        {
            ClientKeytab.Use(ReadLogin(options));
            return KerberosClient.To(options.KerberosService, host);
        }

        throw Refused(
            $"the SASL mechanism {options.Mechanism} is not supported (sasl.mechanism); {SaslMechanisms.Plain}, {SaslMechanisms.ScramSha256}, {SaslMechanisms.ScramSha512}, {SaslMechanisms.OAuthBearer} and {SaslMechanisms.Gssapi} are"
        );
    }

    /// <summary>Returns the login module; null if there is none.</summary>
    /// <exception cref="KafkaException">It is malformed.</exception>
    public static JaasEntry? ReadLogin(SaslOptions options)
    {
        try
        {
            return options.ReadLogin();
        }
        catch (FormatException e)
        {
            throw Refused(e.Message);
        }
    }

    private static (string User, string Password, bool IsToken) LoginOf(SaslOptions options)
    {
        if (options is { UserName: { } name, Password: { } secret })
            return (name, secret, options.IsToken);
        JaasEntry? login = ReadLogin(options);
        return login?.Option("username") is { } user && login.Option("password") is { } password
            ? (user, password, "true".Equals(login.Option("tokenauth"), StringComparison.OrdinalIgnoreCase))
            : throw Refused($"the SASL mechanism {options.Mechanism} needs a user name and a password (sasl.jaas.config)");
    }

    private static string Nonce(IScheduler scheduler)
    {
        Span<byte> random = stackalloc byte[NonceBytes];
        scheduler.FillRandom(random);
        return Convert.ToBase64String(random);
    }

    private static KafkaException Refused(string reason) => new(ErrorCode.SaslAuthenticationFailed, reason);
}
