using System.Collections.Immutable;
using System.Text;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Text;
using Moldau.Protocol.Messages;

namespace Moldau.Protocol.Generator;

/// <summary>Generates a class for every message in the <c>.kmsg</c> files, and the catalog of all messages.</summary>
[Generator]
public sealed class MessageGenerator : IIncrementalGenerator
{
    private static readonly DiagnosticDescriptor BadSchema = new("KMSG001", "Schema file", "{0}", "Schema", DiagnosticSeverity.Error, true);

    /// <inheritdoc/>
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        IncrementalValuesProvider<SchemaFile> files = context
            .AdditionalTextsProvider.Where(file => file.Path.EndsWith(".kmsg", StringComparison.Ordinal))
            .Select((file, cancellation) => new SchemaFile(file.Path, file.GetText(cancellation)?.ToString() ?? ""));
        context.RegisterSourceOutput(files, (output, file) =>
        {
            foreach (MessageSchema message in Parse(output, file))
            {
                if (!message.IsPrivate)
                    output.AddSource(message.Name + ".g.cs", SourceText.From(MessageEmitter.Emit(message), Encoding.UTF8));
                if (message.PrivateFields.Count > 0)
                    output.AddSource(message.Name + ".Private.g.cs", SourceText.From(PrivateEmitter.Emit(message), Encoding.UTF8));
            }
        });
        context.RegisterSourceOutput(files.Collect(), EmitCatalog);
    }

    private static void EmitCatalog(SourceProductionContext output, ImmutableArray<SchemaFile> files)
    {
        if (files.IsEmpty)
            return;
        var messages = new List<MessageSchema>();
        foreach (SchemaFile file in files.OrderBy(file => file.Path, StringComparer.Ordinal))
            messages.AddRange(Parse(null, file).Where(message => !message.IsPrivate));
        output.AddSource("MessageCatalog.g.cs", SourceText.From(CatalogEmitter.Emit(messages), Encoding.UTF8));
    }

    /// <summary>
    /// Parses a file. The catalog passes no output, since errors are reported when the classes of the file are generated.
    /// </summary>
    private static List<MessageSchema> Parse(SourceProductionContext? output, SchemaFile file)
    {
        try
        {
            return SchemaParser.Parse(Path.GetFileName(Path.GetDirectoryName(file.Path)), file.Text);
        }
        catch (SchemaException error)
        {
            var line = new LinePosition(error.Line - 1, 0);
            output?.ReportDiagnostic(
                Diagnostic.Create(BadSchema, Location.Create(file.Path, default, new LinePositionSpan(line, line)), error.Message)
            );
            return [];
        }
    }

    /// <summary>A schema file. Files with equal content are not generated again.</summary>
    private sealed class SchemaFile(string path, string text) : IEquatable<SchemaFile>
    {
        public string Path { get; } = path;

        public string Text { get; } = text;

        public bool Equals(SchemaFile? other) => other is not null && Path == other.Path && Text == other.Text;

        public override bool Equals(object? obj) => Equals(obj as SchemaFile);

        public override int GetHashCode() => Path.GetHashCode();
    }
}
