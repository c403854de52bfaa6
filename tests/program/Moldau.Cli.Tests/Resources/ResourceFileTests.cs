using System.Text;
using System.Text.Json.Nodes;
using Moldau.Declarative;
using Moldau.Declarative.Kinds;
using Moldau.Declarative.Yaml;
using Moldau.Operations.Connectors;
using Moldau.Operations.Mirrors;
using Moldau.Operations.Tables;
using Moldau.ServiceSupport.Patterns;

namespace Moldau.Cli.Tests.Resources;

/// <summary>Tests the reading of resource files, which needs no cluster.</summary>
public sealed class ResourceFileTests
{
    [Theory]
    [InlineData("topic:\n  a:", 1, "did you mean 'topics'?")]
    [InlineData("topics:\n  a:\n    partitons: 3", 3, "did you mean 'partitions'?")]
    [InlineData("topics:\n  a:\n    partitions: 1.5", 3, "a whole number")]
    [InlineData("topics:\n  - a", 2, "expected a mapping")]
    [InlineData("topics:\n  a:\n  a:", 3, "given twice")]
    [InlineData("topics:\n  a:\n---\ntopics:\n  a:", 5, "is declared in -, line 2 too")]
    [InlineData("topics:\n  a:\n    configs:\n      retention.ms:", 4, "has no value")]
    [InlineData("topics:\n  a: [\n", 3, "not valid YAML")]
    [InlineData("topics:\n  a: b: c", 2, "not valid YAML")]
    [InlineData("users:\n  a:\n    password: hunter2", 3, "must not be in the file")]
    [InlineData("users:\n  a:\n    password: !env X", 3, "the tag !env")]
    [InlineData("configs:\n  cluster:\n    listener.name.a.ssl.key.password: hunter2", 3, "must not be in the file")]
    [InlineData("acls:\n- principal: a\n  allow: raed\n  resource: cluster", 3, "did you mean 'read'?")]
    [InlineData("acls:\n- principal: a\n  allow: read\n  resource: orders", 4, "expected TYPE:NAME")]
    [InlineData("acls:\n- principal: a\n  resource: cluster", 2, "either 'allow' or 'deny'")]
    [InlineData("acls:\n- principal: a\n  allow: read\n  resource: cluster\n  host:", 5, "'host' has no value")]
    [InlineData("acls:\n- {principal: a, allow: read, resource: cluster, host: 10.0.0.0/33}", 2, "not a range")]
    [InlineData("acls:\n- {principal: a, deny: read, resource: 'topic:*-pii'}", 2, "only at the end")]
    [InlineData("acls:\n- {principal: a, allow: read, resource: 'group:a-*-b'}", 2, "only at the end")]
    [InlineData("acls:\n- {principal: a, deny: read, resource: 'topic:d,topic:e'}", 2, "not a list")]
    [InlineData("acls:\n- {principal: a, deny: read, resource: 'group:d group:e'}", 2, "not a list")]
    [InlineData("acls:\n- {principal: a, deny: read, resource: 'topic:pii-.*'}", 2, "no regular expression")]
    [InlineData("acls:\n- {principal: a, deny: read, resource: 'topic:pii-*', pattern: literal}", 2, "has no effect")]
    [InlineData("acls:\n- {principal: 'a,b', deny: read, resource: cluster}", 2, "one name")]
    [InlineData("acls:\n- {principal: 'User:CN=a,User:CN=b', deny: read, resource: cluster}", 2, "one name")]
    [InlineData("acls:\n- {principal: a, deny: read, resource: 'group:d, e'}", 2, "not a list")]
    [InlineData("acls:\n- {principal: a, deny: read, resource: 'group:app-[0-9]*'}", 2, "no regular expression")]
    [InlineData("acls:\n- {principal: a, deny: read, resource: 'group:${TEAM}-*'}", 2, "no regular expression")]
    [InlineData("acls:\n- {principal: a, allow: read, resource: 'topic:app[0]'}", 2, "only letters")]
    [InlineData("acls:\n- {principal: 'team-*', deny: read, resource: cluster}", 2, "one name")]
    [InlineData("acls:\n- {principal: a, deny: read, resource: cluster, host: '10.0.0.*'}", 2, "one IP address")]
    [InlineData("acls:\n- {principal: a, deny: read, resource: cluster, host: '10.0.1'}", 2, "one IP address")]
    [InlineData("acls:\n- {principal: 'user:a', deny: read, resource: cluster}", 2, "write User:a")]
    [InlineData("acls:\n- {principal: 'role:a', deny: read, resource: cluster}", 2, "write Role:a")]
    [InlineData("acls:\n- {principal: 'CN=Jane\u00A0Doe', deny: read, resource: cluster}", 2, "invisible")]
    [InlineData("roles:\n  a: '*-app'", 2, "only at the end")]
    [InlineData("cluster:\ntopics: {a: }", 1, "'cluster' has no value")]
    [InlineData("cluster: {log.retention.ms: 1}", 1, "the id of a cluster")]
    [InlineData("quotas:\n- {user: ~, client-id: a, producer_byte_rate: 1}", 2, "'user' has no value")]
    [InlineData("configs:\n  cluster: {log.retension.ms: -1}", 2, "did you mean 'log.retention.ms'?")]
    [InlineData("topics:\n  a:\n    configs: {moldau.write.mode: mirror}", 3, "set by the cluster")]
    [InlineData("configs:\n  cluster: {moldau.demoted: '3:14::0'}", 2, "set by the cluster")]
    [InlineData("topics:\n  a: {}\n\0\0\0", 3, "zero byte")]
    [InlineData("roles:\n  a: *all", 2, "no anchor")]
    [InlineData("quotas:\n- user: a", 2, "and a limit")]
    [InlineData("schemas:\n  a:\n    versions: [absent.avsc]", 3, "no such file")]
    [InlineData("tables:\n  a:\n    to: /lake/a\n    partition-by: week", 2, "no partitioning")]
    [InlineData(
        "apiVersion: kafka.strimzi.io/v1\nkind: KafkaTopic\nmetadata: {name: a}\nspec:\n  replica: 3",
        5,
        "did you mean 'replicas'?"
    )]
    public void An_error_names_its_line(string file, int line, string problem)
    {
        string message = Refusal(Encoding.UTF8.GetBytes(file));
        Assert.StartsWith($"-, line {line}: ", message, StringComparison.Ordinal);
        Assert.Contains(problem, message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("# nothing\n---\n")]
    [InlineData("cluster: production\n---\n")]
    public void An_empty_input_is_refused(string file) =>
        Assert.Contains("empty", Refusal(Encoding.UTF8.GetBytes(file)), StringComparison.Ordinal);

    [Fact]
    public void One_run_reports_several_problems_and_a_bounded_number()
    {
        string file = "topics:\n" + string.Concat(Enumerable.Range(0, 500).Select(static i => $"  t{i}: {{partitions: 0}}\n"));
        Assert.Equal(Declarative.Limits.Problems, Refusal(Encoding.UTF8.GetBytes(file)).Split('\n').Length);
    }

    [Fact]
    public void Size_depth_and_aliases_are_limited()
    {
        string bomb =
            "x-0: &a0 [x, x]\n" + string.Concat(Enumerable.Range(1, 28).Select(static i => $"x-{i}: &a{i} [*a{i - 1}, *a{i - 1}]\n"));
        Assert.Contains("aliases", Refusal(Encoding.UTF8.GetBytes(bomb)), StringComparison.Ordinal);
        Assert.Contains("nested", Refusal(Encoding.UTF8.GetBytes(new string('[', 1_000_000))), StringComparison.Ordinal);
        Assert.Contains("MiB", Refusal(new byte[Declarative.Limits.FileBytes + 1]), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8", true, "\r\n")]
    [InlineData("utf-8", false, "\r")]
    [InlineData("utf-16", true, "\r\n")]
    [InlineData("utf-16BE", true, "\n")]
    [InlineData("utf-32", true, "\n")]
    public void Encodings_and_line_ends_give_the_same_values(string name, bool hasMark, string lineEnd)
    {
        Encoding encoding = Encoding.GetEncoding(name);
        byte[] file =
        [
            .. hasMark ? encoding.Preamble : [],
            .. encoding.GetBytes("a: Zoë  \nb: |\n  one\n  two\n".ReplaceLineEndings(lineEnd)),
        ];
        YamlValue document = Assert.Single(new YamlReader().Read("file", file));
        Assert.Equal(["Zoë", "one\ntwo\n"], document.AsMap().Select(static entry => entry.Value.Text));
    }

    [Fact]
    public void Another_encoding_is_refused_in_a_value_and_ignored_in_a_comment()
    {
        Read(Encoding.Latin1.GetBytes("# Zoë\nroles: {a: b}"));
        Assert.Contains("line 2: the text is not UTF-8", Refusal(Encoding.Latin1.GetBytes("roles:\n  a: Zoë")), StringComparison.Ordinal);
        Assert.Contains("Save it as UTF-8", Refusal(Encoding.Unicode.GetBytes("roles: {a: b}")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no")]
    [InlineData("1.10")]
    [InlineData("null")]
    [InlineData("~")]
    [InlineData("")]
    [InlineData("<<")]
    [InlineData("*")]
    [InlineData(" a: b #c ")]
    [InlineData("a\r\nb\u0007\u2028")]
    [InlineData(" lines \n\n  of 😀\n\n")]
    public void A_written_text_is_read_as_it_was(string text)
    {
        using var written = new StringWriter();
        YamlWriter.Write(written, new JsonObject { [text] = text, ["list"] = new JsonArray(text, text) });
        IReadOnlyList<YamlEntry> entries = Assert.Single(new YamlReader().Read("file", Encoding.UTF8.GetBytes(written.ToString()))).AsMap();
        Assert.Equal(
            [text, text, text, text],
            [entries[0].Key, entries[0].Value.Text, .. entries[1].Value.AsList().Select(static item => item.Text)]
        );
    }

    [Theory]
    [InlineData("topic", "billing-a", true)]
    [InlineData("topic", "billing-a-changelog", false)]
    [InlineData("topic", "Billing-a", false)]
    [InlineData("user", "billing-a", true)]
    [InlineData("topic", null, false)]
    [InlineData("quota", null, true)]
    [InlineData("quota", "other", true)]
    public void A_scope_selects_by_kind_and_name(string noun, string? name, bool isIncluded) =>
        Assert.Equal(isIncluded, new Scope(["billing-*", "!*-changelog", "quota:*"]).Includes(noun, name));

    [Theory]
    [InlineData("!*-changelog,!*-repartition")]
    [InlineData("!*-changelog !*-repartition")]
    [InlineData("!topic:a,topic:b")]
    [InlineData("!a;b")]
    [InlineData("!a b")]
    [InlineData("!a|b")]
    [InlineData("!*-{changelog,repartition}")]
    [InlineData("!^app-[0-9]+")]
    [InlineData("!app-[12]")]
    [InlineData("!.*-changelog")]
    [InlineData("!.+-changelog")]
    [InlineData("!(.*)-changelog")]
    [InlineData("!billing-.+-changelog")]
    [InlineData("!(billing)-*")]
    [InlineData("!%-changelog")]
    [InlineData("!*\u2013changelog")]
    [InlineData("!schema:billing-.+")]
    [InlineData("!user:(app.*)")]
    [InlineData("billing-.+")]
    [InlineData("!*-changelog$")]
    [InlineData("'!*-changelog'")]
    [InlineData("\\!*-changelog")]
    [InlineData("!!a")]
    [InlineData("topic:!a")]
    [InlineData("!topic: a")]
    [InlineData("!topic:a/b")]
    [InlineData("!acl:topic:a")]
    public void A_scope_refuses_any_other_syntax(string pattern) => Assert.Throws<FormatException>(() => new Scope(["*", pattern]));

    [Theory]
    [InlineData("user", "CN=*.example.com, O=Example", "CN=a.example.com, O=Example")]
    [InlineData("user", "auth0|*", "auth0|42")]
    [InlineData("schema", ":.team:*", ":.team:orders-value")]
    [InlineData("config", "my group?1", "my group,1")]
    [InlineData("config", "app[0]*", "app[0]-a")]
    [InlineData("topic", "billing.*", "billing.orders")]
    public void A_scope_takes_unusual_names(string noun, string pattern, string name) =>
        Assert.True(new Scope([$"{noun}:{pattern}"]).Includes(noun, name));

    private static string Refusal(byte[] file) => Assert.Throws<ResourceException>(() => Read(file)).Message;

    private static void Read(byte[] file) =>
        new ResourceFiles(ResourceKind.All(new TableKind(), new MirrorKind(), new ConnectorKind(null)), Assert.Fail)
        {
            OpenInput = () => new MemoryStream(file),
        }.Read(["-"]);
}
