using System.Text;
using System.Text.RegularExpressions;
using Moldau.Processes;
using Moldau.Protocol.Messages;

namespace Moldau.Protocol.Tests;

/// <summary>Compares files-and-tags.md with the catalog and the schemas. With <c>MOLDAU_WRITE_DOCS=1</c> it writes the page.</summary>
public sealed partial class OwnFormatsPageTests
{
    private static readonly string Project = Path.Join(RepositoryFolder.Root, "src", "core", "Moldau.Protocol");

    private static readonly MessageSchema[] Schemas =
    [
        .. from file in Directory
            .GetFiles(Path.Join(Project, "schema"), "*.kmsg", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
        from schema in SchemaParser.Parse(Path.GetFileName(Path.GetDirectoryName(file))!, File.ReadAllText(file))
        select schema,
    ];

    private static string Page =>
        $"""
            # Moldau's own files and tagged fields

            <!-- Generated from src/core/Moldau.Protocol/OwnState and src/core/Moldau.Protocol/schema by OwnFormatsPageTests. -->

            This page lists the files, objects and configuration keys in which a cluster keeps state of its own, and the tagged fields that it adds to Kafka's protocol. Apache Kafka ignores the files and the fields. [The design](../design/private-formats.md) has the rules.

            ## Files

            Copy these files with their directory, and do not edit or delete them: most of them show a loss that would otherwise go unnoticed. Words in capitals vary, and `ID` is a topic id. A file that is being replaced has a draft beside it, whose name ends in `.tmp`.

            ### In a log directory

            {Names(typeof(OwnFiles))}
            ### In the folder of a partition

            {Names(typeof(OwnLogFiles))}
            ### In Kafka's files

            {Names(typeof(OwnEntries))}
            ## Objects

            These are in the object store, beside the segments of tiered topics and of the backup.

            {Names(typeof(OwnObjects))}
            ## Configuration keys

            Moldau sets these keys itself, to keep state in them.

            {Names(typeof(OwnKeys))}
            ## Tagged fields

            The tags begin at 0x4D4F, far above those of Kafka. A released tag keeps its meaning within its message. The [generator's README](../../src/core/Moldau.Protocol.Generator/README.md#private-fields) explains the types.

            | message | tag | name | type | content |
            |---|---|---|---|---|
            {Rows(static type => type is not ("payload" or "constants"), TagRow)}
            ### Payloads

            | payload | field | type | content |
            |---|---|---|---|
            {Rows(static type => type == "payload", static (schema, line) => $"{schema.Name} | `{line.Name}` | `{line.Type}`")}
            ## Fetches between nodes

            Nodes also send requests with these replica ids:

            | replica id | name | purpose |
            |---|---|---|
            {Rows(static type => type == "constants", static (_, line) => $"{line.Value} | `{line.Name}`")}
            """;

    [Fact]
    public void The_page_is_up_to_date()
    {
        string path = Path.Join(RepositoryFolder.Root, "docs", "reference", "files-and-tags.md"),
            expected = Page.ReplaceLineEndings("\n");
        if (Environment.GetEnvironmentVariable("MOLDAU_WRITE_DOCS") == "1")
            File.WriteAllText(path, expected);
        Assert.True(
            File.ReadAllText(path).ReplaceLineEndings("\n") == expected,
            $"{path} is out of date: run this test with MOLDAU_WRITE_DOCS=1"
        );
    }

    private static string TagRow(MessageSchema schema, PrivateField field) =>
        $"{schema.Name}{(field.Owner is null ? "" : $", in {field.Owner.Name}")} | 0x{field.Tag:X} | `{field.Name}` | `{field.Type}`";

    private static string Rows(Func<string, bool> hasType, Func<MessageSchema, PrivateField, string> cells) =>
        string.Concat(
            from schema in Schemas
            where hasType(schema.Type)
            from field in schema.PrivateFields
            select $"| {cells(schema, field)} | {field.Comment} |\n"
        );

    // The summary of a constant is its content, and the example is the whole name if the constant is only a part of it.
    private static string Names(Type catalog)
    {
        string source = CommentStart().Replace(File.ReadAllText(Path.Join(Project, "OwnState", catalog.Name + ".cs")), " ");
        MatchCollection entries = Entry().Matches(source[source.IndexOf("class " + catalog.Name, StringComparison.Ordinal)..]);
        Assert.Equal(catalog.GetFields().Length, entries.Count);
        var table = new StringBuilder("| name | content |\n|---|---|\n");
        foreach (GroupCollection entry in entries.Select(static each => each.Groups))
        {
            string name = (entry["example"].Success ? entry["example"] : entry["value"]).Value;
            Assert.Contains(entry["value"].Value, name, StringComparison.Ordinal);
            string content = Link().Replace(Code().Replace(entry["summary"].Value.Trim(), "`"), "[$2]($1)");
            table.Append("| `").Append(name).Append("` | ").Append(content).Append(" |\n");
        }

        return table.ToString();
    }

    [GeneratedRegex(@"\s*///\s*")]
    private static partial Regex CommentStart();

    [GeneratedRegex(
        @"<summary>(?<summary>.*?)</summary>(\s*<example>(?<example>.*?)</example>)?\s*public const string \w+ = ""(?<value>.*?)"";"
    )]
    private static partial Regex Entry();

    [GeneratedRegex("</?c>")]
    private static partial Regex Code();

    [GeneratedRegex("<see href=\"(.*?)\">(.*?)</see>")]
    private static partial Regex Link();
}
