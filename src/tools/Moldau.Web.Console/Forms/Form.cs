using System.Security.Cryptography;
using System.Text;
using Moldau.Client;
using Moldau.Web.Markup;

namespace Moldau.Web.Forms;

/// <summary>
/// Declares a form that changes something. <see cref="FormMarkup"/> writes it, empty or as it was sent, and <see cref="FormDesk"/> runs
/// its action.
/// </summary>
/// <param name="Path">The address that it is sent to.</param>
/// <param name="Title">Its heading, and the text of the button that opens it.</param>
/// <param name="Button">The text of the button that sends it.</param>
/// <param name="RunAsync">Checks the fields, makes the change, and reads its result back.</param>
/// <param name="Fields">The fields, in the order in which they are shown.</param>
internal sealed record Form(string Path, string Title, string Button, Func<FormRequest, Task<Outcome>> RunAsync, params Field[] Fields)
{
    /// <summary>Gets the address of the section that it belongs to.</summary>
    public required string Section { get; init; }

    /// <summary>Gets what the change does; empty if the title says it.</summary>
    public string Hint { get; init; } = "";

    /// <summary>Gets how the button that opens it stands out.</summary>
    public Emphasis Emphasis { get; init; }

    /// <summary>Gets a second button, which shows the effect without making the change; null for none.</summary>
    public Preview? Preview { get; init; }

    /// <summary>Gets a function that returns by how many bytes the body may exceed the usual limit. It sees the subjects only.</summary>
    public Func<PageRequest, Task<long>>? FurtherBytesAsync { get; init; }

    /// <summary>Returns a short text that is equal for equal texts only.</summary>
    public static string Digest(params IEnumerable<string> texts)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (string text in texts)
            hash.AppendData(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
        return Convert.ToHexStringLower(hash.GetHashAndReset().AsSpan(0, 12));
    }

    /// <summary>Returns the field with a name; null if there is none.</summary>
    public Field? Find(string? name) => Array.Find(Fields, each => each.Name == name);

    /// <summary>Returns the name of the field that has caused an error of the cluster; null if none has.</summary>
    public string? CauseOf(KafkaException error)
    {
        Field? named = Array.Find(Fields, each => each.Phrases.Any(phrase => error.Message.Contains(phrase, StringComparison.Ordinal)));
        return (named ?? Array.Find(Fields, each => each.Errors.Contains(error.Code)))?.Name;
    }
}

/// <summary>Represents the second button of a form.</summary>
/// <param name="Path">The address that it sends the form to.</param>
/// <param name="Button">Its text.</param>
/// <param name="WriteAsync">Writes the page that answers it.</param>
internal sealed record Preview(string Path, string Button, Func<FormRequest, Html, Task> WriteAsync);

/// <summary>Represents what a form has done.</summary>
/// <param name="Address">The page that shows the result.</param>
/// <param name="Text">The result in a sentence; empty if the form only leads to that page.</param>
internal sealed record Outcome(string Address, string Text)
{
    /// <summary>Gets whether the cluster has shown the result when it was read back.</summary>
    public bool IsConfirmed { get; init; } = true;

    /// <summary>Gets how the result differs from what was asked, as phrases.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}
