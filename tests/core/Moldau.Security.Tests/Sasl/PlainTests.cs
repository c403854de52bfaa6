using System.Text;
using Moldau.Security.Sasl;

namespace Moldau.Security.Tests.Sasl;

public sealed class PlainTests
{
    private static readonly PlainServer Server = new(static user =>
        user switch
        {
            "alice" => "secret",
            "empty" => "",
            _ => null,
        }
    );

    [Theory]
    [InlineData("", "Invalid SASL/PLAIN response: expected 3 tokens, got 1")]
    [InlineData("alice\0secret", "Invalid SASL/PLAIN response: expected 3 tokens, got 2")]
    [InlineData("\0alice\0secret\0", "Invalid SASL/PLAIN response: expected 3 tokens, got 4")]
    [InlineData("\0\0secret", "Authentication failed: username not specified")]
    [InlineData("\0alice\0", "Authentication failed: password not specified")]
    [InlineData("\0alice\0wrong", "Authentication failed: Invalid username or password")]
    [InlineData("\0bob\0secret", "Authentication failed: Invalid username or password")]
    [InlineData("\0empty\0x", "Authentication failed: Invalid username or password")]
    [InlineData("bob\0alice\0secret", "Authentication failed: Client requested an authorization id that is different from username")]
    public void A_wrong_login_is_refused_with_Kafkas_message(string token, string message)
    {
        SaslReply reply = Server.Evaluate(Encoding.UTF8.GetBytes(token));
        Assert.Null(reply.Login);
        Assert.Equal(message, reply.RefusalForClient);
        Assert.DoesNotContain("secret", reply.Refusal!, StringComparison.Ordinal);
    }

    [Fact]
    public void The_log_distinguishes_wrong_passwords_from_unknown_users()
    {
        Assert.Contains("wrong password for user 'alice'", Server.Evaluate("\0alice\0no"u8).Refusal!, StringComparison.Ordinal);
        Assert.Contains("unknown user 'x?y'", Server.Evaluate("\0x\ny\0no"u8).Refusal!, StringComparison.Ordinal);
    }

    [Fact]
    public void A_user_logs_in_with_the_token_of_the_client()
    {
        var client = new PlainClient("alice", "secret");
        SaslReply reply = Server.Evaluate(client.Respond([]));
        Assert.Equal(new SaslLogin("alice"), reply.Login);
        Assert.Empty(reply.Token);
        Assert.Null(client.Respond(reply.Token));
    }
}
