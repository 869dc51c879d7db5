using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption.ConfigurationModel;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace StreamHouse.WebConsole.Hosting;

/// <summary>Gives Data Protection one key that all servers share. So any server can read a cookie or a page that another one has written.</summary>
internal sealed class SharedKeyRing(ReadOnlyMemory<byte> key) : IXmlRepository
{
    private static readonly Guid Id = new("5d0c7f0e-6b1a-4c59-9d53-0c6f1e2a7b41");

    public IReadOnlyCollection<XElement> GetAllElements()
    {
        using Secret secret = new(key.ToArray());
        XmlSerializedDescriptorInfo descriptor =
            new AuthenticatedEncryptorDescriptor(new AuthenticatedEncryptorConfiguration(), secret).ExportToXml();
        return
        [
            new XElement(
                "key", new XAttribute("id", Id), new XAttribute("version", 1),
                new XElement("creationDate", DateTimeOffset.UnixEpoch), new XElement("activationDate", DateTimeOffset.UnixEpoch),
                new XElement("expirationDate", DateTimeOffset.UnixEpoch.AddYears(1000)),
                new XElement(
                    "descriptor", new XAttribute("deserializerType", descriptor.DeserializerType.AssemblyQualifiedName!),
                    descriptor.SerializedDescriptorElement)),
        ];
    }

    public void StoreElement(XElement element, string friendlyName) => throw new NotSupportedException("The key comes from the cluster's secret.");
}
