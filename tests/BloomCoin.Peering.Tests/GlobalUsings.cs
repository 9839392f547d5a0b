global using BloomCoin.Peering.Protocol;
global using AddressList = BloomCoin.Peering.Protocol.ItemList<
    BloomCoin.Peering.Protocol.AddressEntry, BloomCoin.Peering.Protocol.AddressEntry>;
global using HashList = BloomCoin.Peering.Protocol.ItemList<System.ReadOnlySpan<byte>, BloomCoin.Peering.Protocol.HashLayout>;
global using HeaderList = BloomCoin.Peering.Protocol.ItemList<System.ReadOnlySpan<byte>, BloomCoin.Peering.Protocol.HeaderLayout>;
