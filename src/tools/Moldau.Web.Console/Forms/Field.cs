using Moldau.Protocol;

namespace Moldau.Web.Forms;

/// <summary>Defines how a field is entered.</summary>
internal enum FieldKind
{
    /// <summary>One line.</summary>
    Text,

    /// <summary>Several lines.</summary>
    Lines,

    /// <summary>One line that no page ever contains.</summary>
    Password,

    /// <summary>One of <see cref="Field.Options"/>.</summary>
    Choice,

    /// <summary>A check box.</summary>
    Check,

    /// <summary>What the form changes. It travels in the address, because browsers alter the line ends and control characters of inputs.</summary>
    Subject,

    /// <summary>A value of the page that is too long for an address.</summary>
    Hidden,
}

/// <summary>Declares a field of a <see cref="Form"/>.</summary>
/// <param name="Name">The name in requests.</param>
/// <param name="Label">The name for people; empty for a subject that is not shown.</param>
/// <param name="Kind">How it is entered.</param>
internal sealed record Field(string Name, string Label, FieldKind Kind = FieldKind.Text)
{
    /// <summary>The field in which the name of the subject is typed once more.</summary>
    public const string Confirmed = "confirmed";

    /// <summary>Gets an example, or what an empty field means.</summary>
    public string Placeholder { get; init; } = "";

    /// <summary>Gets the value in a new form.</summary>
    public string Initial { get; init; } = "";

    public bool IsRequired { get; init; }

    /// <summary>Gets whether it takes a row of its own.</summary>
    public bool IsWide { get; init; }

    /// <summary>Gets whether it is a name in which blanks count. One that begins or ends with a blank gets a warning.</summary>
    public bool IsName { get; init; }

    /// <summary>Gets the height of <see cref="FieldKind.Lines"/>.</summary>
    public int Rows { get; init; } = 2;

    /// <summary>Gets the values of a <see cref="FieldKind.Choice"/>, with their texts.</summary>
    public IReadOnlyList<(string Value, string Text)> Options { get; init; } = [];

    /// <summary>Gets the errors of the cluster that are shown beside it.</summary>
    public IReadOnlyList<ErrorCode> Errors { get; init; } = [];

    /// <summary>Gets the parts of the cluster's messages that are about this field. They decide where one error has several causes.</summary>
    public IReadOnlyList<string> Phrases { get; init; } = [];

    /// <summary>Returns a field that names what the form changes.</summary>
    public static Field Subject(string name, string label = "") => new(name, label, FieldKind.Subject);

    /// <summary>Returns the field that confirms a change that cannot be undone.</summary>
    /// <param name="what">What is typed into it: <c>the name of the topic</c>.</param>
    public static Field Confirmation(string what) => new(Confirmed, $"Type {what} to confirm") { IsRequired = true, IsWide = true };
}
