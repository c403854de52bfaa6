using Moldau.Security.Sasl.Jaas;

namespace Moldau.Security.Tests.Sasl;

public sealed class JaasTextTests
{
    [Fact]
    public void An_entry_is_read_with_quotes_escapes_comments_and_several_lines()
    {
        JaasEntry entry = JaasText.ParseEntry(
            """
            org.apache.kafka.common.security.plain.PlainLoginModule required // the users
              username="admin" password='its' /* not
              this */ user_alice="a\"b\\c\061;" user_bob=plain-text_1
              debug=true;
            """
        );
        Assert.True(entry.IsPlain);
        Assert.Equal(
            ("admin", "its", "a\"b\\c1;", "plain-text_1"),
            (entry.Option("username"), entry.Option("password"), entry.PasswordOf("alice"), entry.PasswordOf("bob"))
        );
        Assert.Null(entry.PasswordOf("carol"));
        Assert.DoesNotContain("its", entry.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "line 1, column 1: a login module is needed")]
    [InlineData("M", "line 1, column 2: after the login module, one of required, requisite, sufficient, optional is needed")]
    [InlineData("M needed a=b;", "line 1, column 3: after the login module")]
    [InlineData("M required\n  password=secret", "line 2, column 18: the login module must end with ';'")]
    [InlineData("M required password=;", "line 1, column 21: the option has no value")]
    [InlineData("M required\n password secret;", "line 2, column 11: '=' is needed")]
    [InlineData("M required password=\"secret;", "line 1, column 21: this string has no closing quote")]
    [InlineData("M required password=\"sec\nret\";", "line 1, column 21: this string has no closing quote")]
    [InlineData("M required; N required;", "line 1, column 13: only one login module is allowed here")]
    [InlineData("/* M required;", "line 1, column 1: this comment is not closed")]
    public void Errors_name_the_position_but_contain_no_secret(string text, string message)
    {
        FormatException error = Assert.Throws<FormatException>(() => JaasText.ParseEntry(text));
        Assert.StartsWith(message, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_entry_can_be_written_and_read_again()
    {
        JaasEntry entry = new(
            "m.PlainLoginModule",
            new Dictionary<string, string>
            {
                ["password"] = "a\"\\\n;'",
                ["username"] = "",
                ["user_Jane \"J=D;\" Doe"] = "secret",
            }
        );
        Assert.Equal(entry.Options, JaasText.ParseEntry(JaasText.Write(entry)).Options);
    }

    [Fact]
    public void A_file_has_sections_with_login_modules()
    {
        IReadOnlyDictionary<string, IReadOnlyList<JaasEntry>> file = JaasText.ParseFile(
            """
            KafkaServer {
              a.PlainLoginModule required user_alice="x";
              a.ScramLoginModule required username="admin" password="y";
            };
            sasl_ssl.KafkaServer { a.Krb5LoginModule required; };
            """
        );
        Assert.Equal(["KafkaServer", "sasl_ssl.KafkaServer"], file.Keys);
        Assert.Equal("admin", file["KafkaServer"][1].Option("username"));
        Assert.True(file["sasl_ssl.KafkaServer"][0].IsKerberos);
        Assert.Empty(JaasText.ParseFile(" // nothing\n"));
    }

    [Theory]
    [InlineData("KafkaServer M required;", "'{' is needed after KafkaServer")]
    [InlineData("KafkaServer { M required; }", "';' is needed after the '}' of KafkaServer")]
    [InlineData("KafkaServer { M required;", "section KafkaServer is not closed")]
    [InlineData("KafkaServer { };", "section KafkaServer has no login module")]
    [InlineData("A { M required; }; A { M required; };", "section A exists already")]
    public void A_malformed_file_is_refused(string text, string message) =>
        Assert.Contains(message, Assert.Throws<FormatException>(() => JaasText.ParseFile(text)).Message, StringComparison.Ordinal);
}
