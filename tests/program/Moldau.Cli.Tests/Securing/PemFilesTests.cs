using System.Text;
using Moldau.Commands.Security;
using Moldau.Commands.Storage;
using Moldau.Security.Tls;

namespace Moldau.Cli.Tests.Securing;

public sealed class PemFilesTests
{
    private const string Short = "a",
        Long = "a-host-name-that-makes-the-certificate-longer.example";

    [Theory]
    [InlineData(Short, Long)]
    [InlineData(Long, Short)]
    public void An_interrupted_write_leaves_a_key_with_its_certificate(string oldHost, string newHost)
    {
        using CertificateIssuer issuer = CertificateIssuer.Create("CA", OfflineNode.Scheduler.Time.GetUtcNow());
        byte[] before = Encoding.ASCII.GetBytes(issuer.Issue("old", oldHost)),
            after = Encoding.ASCII.GetBytes(issuer.Issue("new", newHost));
        using var file = new InterruptedFile(before);

        PemFiles.Overwrite(file, after, file.Flush);

        Assert.Equal(after, file.ToArray());
        Assert.Equal(["CN=new", "CN=old"], file.Remains.Select(SubjectIn).Distinct().Order());
    }

    // Throws if the key is not that of the certificate.
    private static string SubjectIn(byte[] content) =>
        StoreContents.Read(static key => key == "ssl.keystore.location" ? "node.pem" : null, _ => content).Parse().Key!.Certificate.Subject;

    /// <summary>Records what a crash could leave after each operation. Until a flush, the content and the length are lost separately.</summary>
    private sealed class InterruptedFile : MemoryStream
    {
        private byte[] flushed;

        public InterruptedFile(byte[] content)
        {
            flushed = content;
            Write(content, 0, content.Length);
        }

        public List<byte[]> Remains { get; } = [];

        public override void Flush() => flushed = ToArray();

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            base.Write(buffer);
            Record();
        }

        public override void SetLength(long value)
        {
            base.SetLength(value);
            Record();
        }

        private void Record()
        {
            byte[][] versions = [flushed, ToArray()];
            Remains.AddRange(from content in versions from other in versions select content.Take(other.Length).ToArray());
        }
    }
}
