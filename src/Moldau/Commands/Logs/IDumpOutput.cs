using System.Text.Json.Nodes;
using Moldau.Operations.Formats;
using Moldau.Storage.Inspection;

namespace Moldau.Commands.Logs;

/// <summary>Receives the contents of dumped files and writes them in one format.</summary>
internal interface IDumpOutput : IDisposable
{
    /// <summary>Gets whether any damage was reported.</summary>
    bool HasDamage { get; }

    /// <summary>Begins a new file, to which the following calls refer.</summary>
    void Begin(in DataFile file);

    /// <summary>Writes an entry of the file.</summary>
    void Row(DumpRow row);

    /// <summary>Writes a remark on the file.</summary>
    void Note(string text);

    /// <summary>Reports damage in the file.</summary>
    void Damage(FileDamage damage);
}

/// <summary>Represents an entry of a dumped file, both as JSON and as a table row.</summary>
/// <param name="Type">The kind of entry, for example <c>batch</c> or <c>record</c>.</param>
/// <param name="Json">All fields.</param>
/// <param name="Columns">The columns of the table. Rows with the same array instance share a table.</param>
/// <param name="Cells">The values of the columns.</param>
internal readonly record struct DumpRow(string Type, JsonObject Json, Column[] Columns, JsonNode?[] Cells);
