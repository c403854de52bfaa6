using System.Security.Cryptography;
using System.Text;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Security.Tests.Sasl;

public sealed class ScramTests
{
    private static readonly byte[] Salt = Convert.FromBase64String("W22ZaJ0SNY7soEsUEjb6gQ==");

    // The example of RFC 7677.
    private const string ClientNonce = "rOprNGfwEbeRWgbNEkqO",
        ServerNonce = "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";

    [Fact]
    public void Client_and_server_send_the_messages_of_the_standard()
    {
        ScramClient client = Client("user", "pencil");
        ScramServer server = Server("user", "pencil");
        byte[] first = client.Respond([])!;
        Assert.Equal($"n,,n=user,r={ClientNonce}", Text(first));
        byte[] challenge = server.Evaluate(first).Token;
        Assert.Equal($"r={ClientNonce}{ServerNonce},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", Text(challenge));
        byte[] final = client.Respond(challenge)!;
        Assert.Equal($"c=biws,r={ClientNonce}{ServerNonce},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", Text(final));
        SaslReply done = server.Evaluate(final);
        Assert.Equal("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=", Text(done.Token));
        Assert.Equal("user", done.Login!.Name);
        Assert.Null(client.Respond(done.Token));
    }

    [Fact]
    public void A_client_may_repeat_its_nonce_as_earlier_versions_of_librdkafka_do()
    {
        ScramServer server = Server("user", "pencil");
        string challenge = Text(server.Evaluate(Client("user", "pencil").Respond([])).Token),
            final = $"c=biws,r={ClientNonce}{ClientNonce}{ServerNonce}";
        byte[] key = ScramKeys.SaltPassword(ScramMechanism.Sha256, "pencil", Salt, 4096),
            clientKey = HMACSHA256.HashData(key, "Client Key"u8);
        byte[] signature = HMACSHA256.HashData(
            SHA256.HashData(clientKey),
            Encoding.UTF8.GetBytes($"n=user,r={ClientNonce},{challenge},{final}")
        );
        string proof = Convert.ToBase64String([.. clientKey.Zip(signature, static (a, b) => (byte)(a ^ b))]);
        Assert.NotNull(server.Evaluate(Encoding.UTF8.GetBytes($"{final},p={proof}")).Login);
    }

    [Theory]
    [InlineData("a=b,c", "p=,;\"", true)]
    [InlineData("jürgen", "пароль", false)]
    public void Names_and_passwords_may_have_any_characters(string user, string password, bool isToken)
    {
        var client = new ScramClient(ScramMechanism.Sha512, user, password, ClientNonce, isToken);
        ScramServer server = Server(user, password, ScramMechanism.Sha512, isToken);
        SaslReply done = server.Evaluate(client.Respond(server.Evaluate(client.Respond([])).Token));
        Assert.Equal((user, isToken), (done.Login!.Name, done.Login.IsByToken));
        Assert.Null(client.Respond(done.Token));
    }

    [Fact]
    public void A_wrong_password_is_refused_without_a_reason_for_the_client()
    {
        ScramServer server = Server("user", "pencil");
        ScramClient client = Client("user", "pen");
        SaslReply refused = server.Evaluate(client.Respond(server.Evaluate(client.Respond([])).Token));
        Assert.Equal(("wrong password for user 'user'", null), (refused.Refusal, refused.RefusalForClient));
        Assert.Equal(
            "user 'bob' has no SCRAM-SHA-256 credential",
            Server("user", "pencil").Evaluate(Client("bob", "x").Respond([])).Refusal
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("n,,")]
    [InlineData("n,,n=user")]
    [InlineData("n,,n=,r=x")]
    [InlineData("n,,n=us=er,r=x")]
    [InlineData("n,,m=x,n=user,r=x")]
    [InlineData("y,,n=user,r=x")]
    [InlineData("p=tls-unique,,n=user,r=x")]
    [InlineData("n,user,n=user,r=x")]
    [InlineData("n,,n=user,r=x,a=1,a=1,a=1,a=1,a=1,a=1,a=1,a=1,a=1,a=1,a=1,a=1,a=1,a=1,a=1")]
    public void A_malformed_first_message_is_refused(string message) =>
        Assert.Equal("malformed first SCRAM message", Server("user", "pencil").Evaluate(Encoding.UTF8.GetBytes(message)).Refusal);

    [Theory]
    [InlineData("", "malformed final SCRAM message")]
    [InlineData("c=biws,r=other,p=AAAA", "the final SCRAM message has another nonce")]
    [InlineData("c=eSws,r={0},p=AAAA", "the final SCRAM message has another header")]
    [InlineData("c=biws,r={0},p=AAAA", "wrong password for user 'user'")]
    [InlineData("c=biws,r={0},p=!", "wrong password for user 'user'")]
    public void A_final_message_that_does_not_fit_is_refused(string message, string reason)
    {
        ScramServer server = Server("user", "pencil");
        server.Evaluate(Client("user", "pencil").Respond([]));
        Assert.Equal(
            reason,
            server.Evaluate(Encoding.UTF8.GetBytes(message.Replace("{0}", ClientNonce + ServerNonce, StringComparison.Ordinal))).Refusal
        );
    }

    [Theory]
    [InlineData("r=other,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", "nonce")]
    [InlineData("r=rOprNGfwEbeRWgbNEkqO,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096", "nonce")]
    [InlineData("r=rOprNGfwEbeRWgbNEkqOx,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=1", "4096 to 1000000")]
    [InlineData("r=rOprNGfwEbeRWgbNEkqOx,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=2000000000", "4096 to 1000000")]
    [InlineData("r=rOprNGfwEbeRWgbNEkqOx,s=?,i=4096", "malformed")]
    [InlineData("e=other-error", "malformed")]
    public void A_client_refuses_a_challenge_that_would_weaken_or_stall_it(string challenge, string reason)
    {
        ScramClient client = Client("user", "pencil");
        client.Respond([]);
        Assert.Contains(
            reason,
            Assert.Throws<SaslException>(() => client.Respond(Encoding.UTF8.GetBytes(challenge))).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void A_client_refuses_a_server_that_does_not_know_the_credential()
    {
        ScramClient client = Client("user", "pencil");
        client.Respond(Server("user", "pencil").Evaluate(client.Respond([])).Token);
        Assert.Contains("has not proven", Assert.Throws<SaslException>(() => client.Respond("v=AAAA"u8)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_delegation_token_is_known_by_its_secret_only()
    {
        var secrets = new TokenSecrets("key");
        Assert.True(secrets.IsSecretOf(secrets.SecretOf("a"), "a"));
        Assert.False(secrets.IsSecretOf(secrets.SecretOf("a"), "b"));
        Assert.False(secrets.IsSecretOf(new TokenSecrets("other").SecretOf("a"), "a"));
    }

    private static ScramClient Client(string user, string password) => new(ScramMechanism.Sha256, user, password, ClientNonce);

    private static ScramServer Server(string user, string password, ScramMechanism? mechanism = null, bool isToken = false)
    {
        ScramMechanism used = mechanism ?? ScramMechanism.Sha256;
        ScramCredential credential = ScramKeys.CredentialOf(used, ScramKeys.SaltPassword(used, password, Salt, 4096), Salt, 4096);
        return new ScramServer(
            used,
            (name, byToken) => name == user && byToken == isToken ? new ScramAccount(name, credential) : null,
            ServerNonce
        );
    }

    private static string Text(byte[] message) => Encoding.UTF8.GetString(message);
}
